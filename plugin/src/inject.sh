# `kubectl usher inject`. The rules are Helm templates, in plugin/inject.
released_image='' # packaging/pack-plugin sets it
inject_image='' inject_words='' inject_user='' client_secret='' password_secret='' checked_items='' agent_variables=''
agent_mounts='' inject_mode=print snapshot_file=''
max_input_bytes=67108864

inject_help() {
    cat <<TEXT
usage: kubectl usher inject [--image IMAGE] [FLAGS] <MANIFESTS

Adds etcd-usher to each etcd StatefulSet in the manifests on standard input, and prints them.
It takes its settings from etcd's flags and variables, and exits with 3 if one cannot be known.
It needs helm. The pods need Kubernetes 1.29 or later. Only --check uses the cluster.

examples:
  kubectl usher inject --image IMAGE <etcd.yaml | kubectl apply -f -
  helm get manifest db | kubectl usher inject --image IMAGE --check --snapshot before.db
  kubectl usher inject --for-helm

flags:
  --image IMAGE                the agent's image (default: that of the release, if this is one)
  --check                      instead of printing, check that the running cluster can get the agent
  --snapshot FILE              with --check, also save a snapshot
  --for-helm                   print the value for helm's --post-renderer, and set that up
  -o, --output manifests|patches|objects   all, or only kustomize patches, or only the new objects

flags for what the manifests do not say:
  --command COMMAND            etcd's program and flags, to replace a script; spaces separate them
  --password-secret SECRET:KEY   the Secret with the password of root (default KEY: password)
  --client-secret SECRET       the Secret with the agent's tls.crt and tls.key
  --run-as-user UID            the user of etcd's image, or "assigned" on OpenShift
  --checked WHAT,...           what you have checked yourself, as a refusal names it
  --env NAME=VALUE             a variable for the agent, such as USHER_USER=admin; can be repeated

flags for backups, which are enabled with --env (docs/drop-in.md):
  --s3-secret SECRET           the Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
  --mount KIND/NAME:PATH       mount a secret, configmap or pvc in the agent; can be repeated

$(target_help 'all that run etcd')
TEXT
}

inject_flag() {
    case $1 in
        --image) inject_image=$2 ;;
        --check | --for-helm) [ "$inject_mode" = print ] || usage_error "--check and --for-helm exclude each other."; inject_mode=${1#--} ;;
        --snapshot) snapshot_file=$2 ;;
        --command) inject_words=${2//$'\\\n'/ } ;;
        --password-secret) require_pattern "$@" '[a-z0-9.-]+(:[A-Za-z0-9._-]+)?' 'SECRET or SECRET:KEY'; password_secret=$2 ;;
        --client-secret) require_pattern "$@" '[a-z0-9.-]+' 'the name of a Secret'; client_secret=$2 ;;
        --run-as-user) require_pattern "$@" '0|[1-9][0-9]{0,9}|assigned' 'a number, or "assigned"'; inject_user=$2 ;;
        --checked) require_pattern "$@" '[a-z0-9./,-]+' 'names from a refusal, separated by commas'; checked_items="$checked_items ${2//,/ }" ;;
        --env) add_agent_variable "$2" ;;
        --s3-secret) require_pattern "$@" '[a-z0-9.-]+' 'the name of a Secret'; use_s3_secret "$2" ;;
        --mount) add_agent_mount "$2" ;;
        *) target_flag "$@" ;;
    esac
}

# The message omits the value, which may be a password by mistake.
require_pattern() { # FLAG VALUE PATTERN EXPECTED
    local pattern="^($3)\$"
    [[ $2 =~ $pattern ]] || usage_error "$1 takes $4."
}

text_as_json() { if [ -n "$1" ]; then json_string "$1"; else printf '""'; fi; }

add_agent_variable() { # NAME=VALUE
    require_pattern --env "$1" '[A-Za-z_][A-Za-z0-9_]*=.*' NAME=VALUE
    case ${1%%=*} in
        ETCDCTL_PASSWORD) usage_error "--env would write the password into the StatefulSet: use --password-secret." ;;
        POD_* | USHER_NAME | USHER_PEER_URL | USHER_DATA_DIR | USHER_WAL_DIR | USHER_PLAN_DIR | USHER_LISTEN | USHER_SET_RECORD | USHER_LEAVE_TIMEOUT)
            usage_error "--env cannot change ${1%%=*}, because it must match the rest of the pod."
            ;;
    esac
    agent_variables="$agent_variables${agent_variables:+,}\"${1%%=*}\":$(text_as_json "${1#*=}")"
}

add_agent_mount() { # KIND/NAME:PATH
    require_pattern --mount "$1" '(secret|configmap|pvc)/[a-z0-9.-]+:(/[A-Za-z0-9._-]+)+/?' 'secret/NAME:PATH, configmap/NAME:PATH or pvc/NAME:PATH, with an absolute PATH'
    agent_mounts="$agent_mounts $1"
}

# The agent reads a mounted Secret for each upload, so a rotation needs no restart.
use_s3_secret() { # SECRET
    add_agent_mount "secret/$1:/etc/etcd-usher/s3-credentials"
    add_agent_variable USHER_S3_CREDENTIALS=/etc/etcd-usher/s3-credentials
}

# As a post-renderer of Helm 4, the plugin gets the path of the helm that runs it.
helm() { env "${HELM_BIN:-helm}" "$@" 7>&- 8>&- 9>&-; }

inject_command() {
    type -P "${HELM_BIN:-helm}" >/dev/null || fail "inject needs helm 3 or 4 on the PATH, also without a chart: it evaluates Helm templates."
    [ "$inject_mode" != for-helm ] || { install_post_renderer; return; }
    inject_image=${inject_image:-$released_image}
    [ -n "$inject_image" ] || usage_error "this plugin is not a release, so it needs the agent's image: --image REGISTRY/etcd-usher:$plugin_version."
    require_pattern --image "$inject_image" '[A-Za-z0-9][][A-Za-z0-9._:/@-]*' 'the name of an image'
    case $inject_words in *[\"\'\`\;]* | *\$[!\(]*) usage_error "--command is not run by a shell, so it cannot contain quotes or \$VARIABLE. Write \$(POD_NAME) for the pod's name." ;; esac
    [ -z "$snapshot_file" ] || [ "$inject_mode" = check ] || usage_error "--snapshot needs --check."
    [ ! -t 0 ] || usage_error "inject reads manifests from standard input: use a pipe, or <FILE."
    make_scratch
    head -c $((max_input_bytes + 1)) >"$scratch/input" || fail "cannot read standard input."
    [ -s "$scratch/input" ] || fail "standard input is empty. Check the command that renders the manifests."
    [ "$(wc -c <"$scratch/input")" -le "$max_input_bytes" ] || fail "the input exceeds 64 MiB. Pass only etcd's manifests."
    [ "$inject_mode" != check ] || { check_before_injection; return; }
    evaluate_rules "${output:-manifests}"
    result_field notes | plain >&2
    echo >&2
    result_field output
}

inject_options() { # OUTPUT
    printf '{"output":"%s","image":"%s","set":%s,"command":%s' "$1" "$inject_image" "$(text_as_json "${target_named:+$to_set}")" "$(text_as_json "$inject_words")"
    printf ',"clientSecret":"%s","passwordSecret":"%s","runAsUser":"%s"' "$client_secret" "$password_secret" "$inject_user"
    # shellcheck disable=SC2086 # one word for each item
    printf ',"checked":%s,"mounts":%s,"env":{%s}}\n' "$(json_strings $checked_items)" "$(json_strings $agent_mounts)" "$agent_variables"
}

# Returns only if the manifests can be changed. `result_field` then reads the result.
evaluate_rules() { # OUTPUT
    local problems
    { write_inject_chart "$scratch/chart" && inject_options "$1" >"$scratch/options"; } || fail "cannot write to $scratch."
    # Relative paths, because --set-file gives commas a meaning.
    (cd "$scratch" && HELM_DEBUG=false KUBECONFIG=none helm template ./chart --kube-version=1.29.0 --values=options --set-file=input=input) >"$scratch/result" 2>"$scratch/helm" ||
        fail "cannot interpret the manifests. Check them with \`kubectl apply --dry-run=server\`. Helm says: $(grep -v '^$' "$scratch/helm" | tail -n 3 | cut -c-600 | plain)"
    grep -q '^output: ' "$scratch/result" || fail "helm printed no result."
    problems=$(result_field errors | plain)
    [ -z "$problems" ] || fail "$problems."
    problems=$(result_field refusals | plain | sed 's/^/  - /')
    [ -z "$problems" ] || fail "the agent was not added:"$'\n'"$problems" 3
}

result_field() { sed -n "s/^$1: \"\\(.*\\)\"\$/\\1/p" "$scratch/result" | decode_base64; } # NAME

# BusyBox has only -d, which older versions of macOS take for "debug".
decode_base64() {
    if base64 --decode </dev/null >/dev/null 2>&1; then base64 --decode; else base64 -d; fi
}

# Helm 3 takes the path of a program without arguments. Helm 4 takes the name of a plugin, whose manifest Helm 3 rejects.
install_post_renderer() {
    local version folder plugin
    [ ${#typed_words[@]} -eq 2 ] || usage_error "--for-helm takes no other flags. Give each to helm: --post-renderer-args=--image=IMAGE."
    version=$(helm version --template '{{.Version}}') || fail "cannot read helm's version."
    case $version in
        v3.*) folder=$(helm env HELM_DATA_HOME) ;;
        *) folder=$(helm env HELM_PLUGINS | cut -d: -f1) ;;
    esac
    [ -n "$folder" ] || fail "cannot find helm's directories: see \`helm env\`."
    folder=$folder/etcd-usher-inject plugin=$(cd "$(dirname "$self")" && pwd)/${self##*/}
    { mkdir -p "$folder" && post_renderer_script "$plugin" "$version" | replace_file "$folder/post-render" 700; } || fail "cannot write to $folder."
    case $version in v3.*) say "$folder/post-render"; return ;; esac
    post_renderer_manifest | replace_file "$folder/plugin.yaml" 600 || fail "cannot write to $folder."
    say etcd-usher-inject
}

# Another helm may be running the file.
replace_file() { cat >"$1.$$" && chmod "$2" "$1.$$" && mv "$1.$$" "$1"; } # FILE MODE

# Helm 3 shows a post-renderer's messages only after a failure, and Helm 4 never does.
post_renderer_script() { # PLUGIN HELM-VERSION
    cat <<TEXT
#!/bin/sh
{ report=\$($(shell_words "$1") inject "\$@" 2>&1 >&3); status=\$?; } 3>&1
printf '%s\\n' "\$report" >&2
case \$status/$(shell_words "$2") in [1-9]*/v3.*) ;; *) printf '%s\\n' "\$report" 2>/dev/null >/dev/tty ;; esac
exit \$status
TEXT
}

post_renderer_manifest() {
    cat <<TEXT
apiVersion: v1
type: postrenderer/v1
name: etcd-usher-inject
version: $plugin_version
runtime: subprocess
runtimeConfig:
  platformCommand:
    - command: \${HELM_PLUGIN_DIR}/post-render
TEXT
}
