# The preflight checks of a migration.

# Prints the findings. Returns 0 if they allow the migration, 3 if one blocks it, and 1 if that is unknown.
call_preflight() { # FLAGS...
    call_for_text preflight "$@" ${ignored_checks:+"--ignore-checks=$ignored_checks"} </dev/null && return
    [ -z "$answer" ] || return 3
    return 1
}

finding() { printf '%s  %s (%s)\n      %s\n' "$2" "$3" "$1" "$4"; } # NAME SEVERITY SENTENCE FIX

# For a source pod without an agent. Prints a finding unless etcdctl has run and resolved the name; preflight itself sees whether it connected.
probe_with_etcdctl() { # POD URL
    local severity=stop
    case ,$ignored_checks, in *,name-unknown,*) severity=warn ;; esac
    case $(kubectl_source exec "$1" -- etcdctl --endpoints="$2" --command-timeout=3s endpoint status 2>&1 </dev/null) in
        *'no such host'*)
            finding name-unknown "$severity" "the source cannot reach the target: its DNS does not resolve the host name in $2" \
                "Add the name to the DNS of the source: $(command_for_sites hosts)"
            [ "$severity" = warn ] || return 3
            say "      IGNORED by --ignore-checks: this check failed"
            ;;
        *'executable file not found'*) finding way-back-not-checked note "not checked: whether this pod can reach $2" "The pod has neither etcd-usher nor etcdctl" ;;
        *'(Forbidden)'*) finding way-back-not-checked note "not checked: whether this pod can reach $2" "You lack the permission pods/exec for this pod" ;;
    esac
}

# Prints the findings only if a check has failed. The target's preflight still writes to `scratch`, so this one has its own directory.
probe_with_agent() { # POD URL
    local to=$from to_space=$from_space pod=$1 container=usher agent_filter=agent_text scratch=$scratch/source status
    mkdir -p "$scratch"
    call_preflight --reach="$2" >"$scratch/report" 2>&1
    status=$?
    [ "$status/$(answer_word has_ignored)" = 0/false ] || cat "$scratch/report"
    return "$status"
}

# Each source pod tries the peer port that preflight holds open. A new member that the source cannot reach would stay a learner.
# Returns 3 if a finding blocks the migration.
probe_url() { # URL
    local name text status=0
    for name in $(pods_of source); do
        text=$(probe_with_agent "$name" "$1")
        case $? in
            0) ;;
            3) status=3 ;;
            *) text=$(probe_with_etcdctl "$name" "$1") || status=3 ;;
        esac
        [ -z "$text" ] || printf 'From the source pod %s:\n%s\n' "$name" "$text"
    done
    return "$status"
}

# Lets the source connect when preflight announces its port, and returns like probe_url. Passes on the rest of preflight's standard error.
relay() {
    local line url status=0
    while IFS= read -r line || [ -n "$line" ]; do
        if [[ $line == *reach* ]] && url=$(json_field "$line" reach); then
            probe_url "$url" || status=3
        else
            say "$line"
        fi
    done
    return "$status"
}

# The settings of the target's etcd that preflight compares, from its variables and its command line.
target_etcd_flags() {
    local etcd='.spec.template.spec.containers[?(@.name=="etcd")]' name value
    {
        # shellcheck disable=SC2046 # one word for each ConfigMap
        config_map_variables target $(statefulset_field target "{$etcd.envFrom[*].configMapRef.name}") | as_flags
        statefulset_field target "{range $etcd.env[*]}{.name}={.value}{\"\\n\"}{end}" | as_flags
        statefulset_field target "{$etcd.command[*]} {$etcd.args[*]}" | from_words
    } | while IFS='=' read -r name value; do
        case $name in name | *cert-file | *key-file | *ca-file | config-file) ;; *) is_taken "$name" || continue ;; esac
        case $value in '' | *' '*) ;; *) printf -- '--%s=%s ' "$name" "$value" ;; esac
    done
}

# Returns 0 if nothing stops the migration, 1 if the checks could not run, 2 for wrong flags, and 3 if a check failed.
# It tries three times, because new DNS names take a moment to appear.
check() {
    local try flags status answer
    flags=$(target_etcd_flags)
    make_scratch
    refresh_names
    for try in 1 2 3; do
        agent_filter=relay call_preflight --listen-for=20s ${flags:+"--etcd-flags=$flags"} >"$scratch/report"
        status=$?
        case $agent_exit/$filter_exit in 2/*) status=2; break ;; */0) ;; *) status=3 ;; esac
        [ "$status" -ne 0 ] || break
        [ "$status" -ne 3 ] || addresses_reach || break
        [ "$status" -eq 3 ] || find_pod # the pod has disappeared in the meantime
        [ "$try" = 3 ] || sleep 3
    done
    plain <"$scratch/report" | sed '/^command terminated with exit code/d; /^$/d; s/^/    /'
    [ "$status" -ne 0 ] || say "    no preflight check blocks the migration"
    return "$status"
}
