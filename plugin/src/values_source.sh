# Reads the source StatefulSet for `kubectl usher values`: its pod template, its etcd settings and its Secrets.
is_etcd() { # CONTAINER=IMAGE
    local image=${1#*=}
    image=${image##*/}
    case ${1%%=*}/$image in
        usher/* | usher-init/* | */etcd-usher* | */etcd-druid* | */etcdbr*) return 1 ;;
        etcd/* | */etcd:* | */etcd@* | */etcd) return 0 ;;
    esac
    return 1
}
container_of() { # picks etcd's container from the containers of a StatefulSet
    local one
    for one in $1; do
        is_etcd "$one" && { say "$one"; return; }
    done
    return 1
}

find_source_set() {
    sets=$(kubectl_source get statefulsets -o 'jsonpath={range .items[*]}{.metadata.name}{range .spec.template.spec.containers[*]} {.name}={.image}{end}{"\n"}{end}' 2>&1) ||
        fail "cannot list the StatefulSets in context $from: ${sets##*$'\n'}" 3
    where="namespace ${from_space:-$(kubectl config view -o "jsonpath={.contexts[?(@.name==\"$from\")].context.namespace}")}"
    [ "$where" != "namespace " ] || where="namespace default"
    running='' container='' is_there=''
    while read -r name containers; do
        [ -n "$name" ] || continue
        [ "${set:-$name}" = "$name" ] || continue
        is_there=yes
        found=$(container_of "$containers") && running="$running $name" container=$found
    done <<<"$sets"
    running=${running# }
    case $running/$set/$is_there in
        /?*/yes) fail "the StatefulSet $set does not run etcd" 3 ;;
        /?*/) fail "there is no StatefulSet $set in the $where of context $from" 3 ;;
        //*) fail "no StatefulSet in the $where of context $from runs etcd. Select another namespace with -n" 3 ;;
        *' '*) fail "several StatefulSets in the $where of context $from run etcd: select one with --from-set (${running// /, })" 3 ;;
    esac
    set=$running image=${container#*=} container=${container%%=*}
}

# Reads everything needed from the source in one request, as named sections that are each followed by their lines.
template() { while read -r name path; do printf '{"\\n@%s\\n"}%s' "$name" "$path"; done; }
read_all() {
    kubectl_source get statefulset "$set" -o "jsonpath=$(paths | template)"
}
paths() {
    local own=".spec.template.spec.containers[?(@.name==\"$container\")]"
    local usher=".spec.template.spec['initContainers','containers'][?(@.name==\"usher\")]"
    cat <<TEXT
facts {.metadata.namespace}|{.spec.serviceName}|{.spec.replicas}|{.spec.ordinals.start}|{.spec.volumeClaimTemplates[0].metadata.name}|{.spec.volumeClaimTemplates[0].spec.resources.requests.storage}|{.spec.volumeClaimTemplates[0].spec.storageClassName}
wal {.spec.volumeClaimTemplates[?(@.metadata.name=="wal")].spec.resources.requests.storage}
chart {.metadata.annotations.etcd-usher\\.io/replica-count}
release {.metadata.annotations.meta\\.helm\\.sh/release-name}
domains {.spec.template.spec.topologySpreadConstraints[*].minDomains}
secrets {.spec..secretName} {.spec..secret.name} {.spec..secretRef.name} {.spec..secretKeyRef.name} {.spec.template.spec.imagePullSecrets[*].name}
agent {range $usher.env[*]}{.name}={.value}{"\n"}{end}
hook {$usher.lifecycle.postStart.exec.command[1]}
resources {$own.resources}
words {range $own.command[*]}{@}{"\n"}{end}{range $own.args[*]}{@}{"\n"}{end}
env {range $own.env[*]}{.name}={.value}{"\n"}{end}
maps {range $own.envFrom[*]}{.configMapRef.name}{"\n"}{end}
password {$own.env[?(@.name=="ETCD_ROOT_PASSWORD")].valueFrom.secretKeyRef.name}|{$own.env[?(@.name=="ETCD_ROOT_PASSWORD")].valueFrom.secretKeyRef.key}
mounts {range .spec.template.spec.containers[*].volumeMounts[*]}{.mountPath}={.name}{"\n"}{end}{range .spec.template.spec.initContainers[*].volumeMounts[*]}{.mountPath}={.name}{"\n"}{end}
volumes {range .spec.template.spec.volumes[*]}{.name}={.secret.secretName}{"\n"}{end}
projected {range .spec.template.spec.volumes[*]}{.name}|{.projected.sources[*].secret.name}|{.projected.sources[*].configMap.name}|{.projected.sources[*].*.items[*].key}{"\n"}{end}
usher {$usher.image}|{$usher.env[?(@.name=="USHER_USER")].value}|{$usher.env[?(@.name=="USHER_PASSWORD_FILE")].value}
TEXT
}
value_part() { awk -v name="@$1" '/^@[a-z]+$/ { inside = $0 == name; next } inside && $0 != ""' <<<"$all"; }

config_map_variables() { # SITE CONFIGMAP...
    local site=$1 map
    shift
    for map in "$@"; do
        # shellcheck disable=SC2016 # variables of the template
        kubectl_at "$site" get configmap "$map" -o 'go-template={{range $name, $value := .data}}{{$name}}={{$value}}{{"\n"}}{{end}}' 2>/dev/null
    done
}
as_flags() { sed -n 's/^ETCD_\([A-Z0-9_]*=\)/\1/p' | awk -F= '{ name = tolower($1); gsub(/_/, "-", name); print name substr($0, length($1) + 1) }'; }
from_words() { # parses --flag=value and --flag value, also within a script
    tr -d "\"'" | tr -s ' \t\134' '\n' | awk '
        /^--?[a-z]/ { if (flag != "") print flag "=true"; flag = $0; sub(/^--?/, "", flag); if (flag ~ /=/) { print flag; flag = "" }; next }
        flag != "" { print flag "=" $0; flag = "" }
        END { if (flag != "") print flag "=true" }'
}
setting() { sed -n "s/^$1=//p" <<<"$settings" | tail -1; }

agent_setting() { value_part agent | sed -n "s/^USHER_$1=//p" | tail -1; }

secret_of() { # FILE
    local mount path volume='' longest=0
    while read -r mount; do
        path=${mount%%=*}
        path=${path%/}
        case $1 in "$path"/*) [ ${#path} -le $longest ] || { longest=${#path} volume=${mount#*=}; } ;; esac
    done <<<"$mounts"
    [ -z "$volume" ] || sed -n "s/^$volume=//p" <<<"$volumes" | head -1
}

read_source_set() {
    all=$(read_all 2>&1) || fail "cannot read the StatefulSet $set: ${all##*$'\n'}" 3
    IFS='|' read -r space service replicas start claim size class <<<"$(value_part facts)"
    first=$set-${start:-0}
    # The target needs a different name from the source, because each site's members are published in the other's DNS.
    case $set in *-b) new=${set%-b} ;; *) new=${set:0:38}-b ;; esac
    # One FLAG=VALUE per line; the last occurrence wins.
    settings=$(
        # shellcheck disable=SC2046 # one word for each ConfigMap
        config_map_variables source $(value_part maps) | as_flags
        value_part env | as_flags
        value_part words | from_words
    )
    mounts=$(value_part mounts) volumes=$(value_part volumes) is_chart=''
    [ -z "$(value_part chart)" ] || is_chart=yes
    # With tls.caBundle, the chart projects each certificate's Secret, followed by the bundle.
    [ -z "$is_chart" ] || volumes=$(value_part projected | sed -n 's/^\([a-z]*-tls\)|\([^ |][^ |]*\).*/\1=\2/p')$'\n'$volumes
}
