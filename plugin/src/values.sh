# `kubectl usher values` prints the values of charts/etcd for the target of a migration.
typed_flags='' # etcd's flags that were printed as values of their own

values_help() {
    cat <<'TEXT'
usage: kubectl usher values --from CONTEXT [--to CONTEXT] [-n NAMESPACE] [FLAGS] >east.yaml

Reads the source of a migration, and prints values of charts/etcd for the target. Changes nothing.
Comments in the output list what is left to do, with the commands that copy the source's Secrets.
Without --values, it derives etcd's settings from the StatefulSet, and names what it leaves out.

examples:
  kubectl usher values --from west -n prod >east.yaml
  kubectl usher values --from west --to east --values west.yaml --peer-cidrs 10.0.0.0/8 >east.yaml

flags:
  --values FILE                the source's values, if it is a release of charts/etcd; needs helm
  --peer-cidrs CIDR,...        for NetworkPolicies: the ranges that both sites' pods connect from

source and target flags:
  --from CONTEXT               the kubectl context of the source
  --context CONTEXT            the same as --from
  --to CONTEXT                 the kubectl context of the target, for the printed commands
  -n, --namespace NAMESPACE    the namespace of the source (default: that of the context)
  --from-namespace NAMESPACE   the same as --namespace
  --to-namespace NAMESPACE     the namespace of the target (default: the same as the source's)
  --from-set STATEFULSET       the source (default: the only StatefulSet that runs etcd)
TEXT
}

values_unlisted_flags() { output_help; }
values_flag() { # FLAG VALUE
    case $1 in
        --namespace) from_space=$2 ;;
        --values) add_values_files "$2" ;;
        --peer-cidrs) peer_cidrs=$peer_cidrs${peer_cidrs:+,}$2 ;;
        *) site_flag "$@" ;;
    esac
}

# Reports a missing setting both in the generated file and on standard error, for users who do not open the file.
lacks() { printf 'kubectl usher values: %s\n' "$*" >&2; say "# To do: $*"; }
to_run() { # TEXT COMMAND
    lacks "$1:"
    say "  $2" >&2
    say "#   $2"
}

quoted() { local quote=\'; printf "'%s'" "${1//$quote/$quote$quote}"; }

image_values() {
    local version repository=${image%@*} tag=''
    case ${repository##*/} in *:*) tag=${repository##*:} repository=${repository%:*} ;; esac
    version=$(kubectl_source exec "$first" -c "$container" -- etcd --version 2>/dev/null </dev/null | sed -n 's/^etcd Version: *\([0-9][0-9.]*\).*/\1/p')
    [ -n "$version" ] || version=$(sed -n 's/^v\{0,1\}\([0-9][0-9]*\.[0-9][0-9]*\.[0-9][0-9]*\).*/\1/p' <<<"$tag")
    case $repository in
        gcr.io/etcd-development/etcd | quay.io/coreos/etcd) ;;
        *) say "# The source runs $image. The target uses the official image of that version; set image.repository for a mirror."; repository='' ;;
    esac
    [ -n "$version" ] || { lacks "image.tag: cannot determine the source's etcd version from the pod $first or its image $image. Set it, for example to v3.6.18"; return; }
    say "image: {${repository:+repository: $repository, }tag: v$version}"
}

usher_values() { # the agent's image, schedule and leader policy, if the source has an agent
    local usher hours disk settings
    IFS='|' read -r usher _ <<<"$(value_part usher)"
    hours=$(agent_setting DEFRAG_AT)
    [ -n "$hours" ] || hours=$(agent_setting SHRINK_AT)
    disk=$(agent_setting LEADER_DISK)
    settings=${hours:+, defragAt: $(quoted "$hours")}${disk:+, leaderDisk: $(quoted "$disk")}
    [ "$(value_part hook)" != install ] || settings="$settings, installBy: hook"
    case ${usher##*/} in
        '' | *@*)
            say "# Set usher.image.repository to the image of etcd-usher in your registry."
            [ -z "$settings" ] || say "usher: {${settings#, }}"
            ;;
        *) say "usher: {image: {repository: ${usher%:*}, tag: ${usher##*:}}$settings}" ;;
    esac
}

is_taken() { # FLAG: true if it should be copied to the target
    case $1 in
        auto-compaction-* | backend-* | compact* | corrupt-check-time | downgrade-* | election-timeout | enable-* | experimental-* | feature-gates | grpc-* | heartbeat-interval | \
            initial-election-tick-advance | log-* | logger | max-* | memory-mlock | metrics | pre-vote | quota-backend-bytes | raft-* | snapshot-* | socket-* | strict-reconfig-check | \
            warning-* | watch-* | auth-token* | bcrypt-cost | cipher-suites | tls-m* | cors | host-whitelist | peer-skip-client-san-verification) return 0 ;;
    esac
    return 1
}
flag_values() {
    local name value list='' left=''
    while IFS='=' read -r name _; do
        { is_taken "$name" && [[ " $typed_flags " != *" $name "* ]]; } || continue
        value=$(setting "$name")
        case $value in
            '') continue ;;
            */* | *'$'*) left="$left${left:+, }--$name=$value" ;; # refers to a file or a variable of the source pods
            *) list="$list
  - $(quoted "--$name=$value")" ;;
        esac
    done <<<"$(sort -u -t= -k1,1 <<<"$settings")"
    [ -z "$list" ] || say "extraArgs:$list"
    [ -z "$left" ] || lacks "extraArgs: not copied, because they refer to files or variables in the source's pods: $left. Add those that the target needs"
    [ -z "$(setting config-file)" ] || lacks "extraArgs: the source reads its configuration from $(setting config-file). Add the quota, timing and compaction settings from that file"
}

volume_values() {
    local now='' wal=''
    [ -n "$claim" ] || { say "# The source has no persistent volumes. Each member of the target gets one."; return; }
    now=$(kubectl_source get pvc "$claim-$first" -o 'jsonpath={.spec.resources.requests.storage}' 2>/dev/null) # it may have been enlarged since
    [ -z "$class" ] || say "# The target uses the default StorageClass; the source uses $class."
    [ -z "$is_chart" ] || wal=$(value_part wal)
    [ -z "$wal" ] || say "# The WAL volumes use the default StorageClass, unless you set persistence.wal.storageClass."
    [ -z "$wal" ] || wal=", wal: {enabled: true, size: $wal}"
    say "persistence: {size: ${now:-$size}$wal}"
}

# The settings that have values of their own in charts/etcd, if the source is a release of it and the chart's schema accepts them.
typed_values() {
    local retention quota mode duration='^([0-9]+|([0-9]+[hms])+)$' bytes='^[1-9][0-9]{6,}$'
    [ -n "$is_chart" ] || return 0
    retention=$(setting auto-compaction-retention) mode=$(setting auto-compaction-mode) quota=$(setting quota-backend-bytes)
    if [[ $retention =~ $duration ]]; then
        say "autoCompaction: {mode: ${mode:-periodic}, retention: $(quoted "$retention")}"
        typed_flags='auto-compaction-mode auto-compaction-retention'
    fi
    if [[ $quota =~ $bytes ]]; then
        say "quotaBackendBytes: $(quoted "$quota")"
        typed_flags="$typed_flags quota-backend-bytes"
    fi
    ! has_chart_jwt || typed_flags="$typed_flags auth-token"
    case $'\n'$(value_part env) in *$'\nETCDCTL_CACERT='* | *$'\nETCDCTL_USER='*) say "etcdctlEnv: true" ;; esac
}

# charts/etcd loads certificates and still listens for plaintext with keepPlaintext. The target could match neither scheme for long.
refuse_partial_tls() {
    local which=''
    [ -n "$is_chart" ] || return 0
    case $(setting cert-file)=$(setting listen-client-urls) in ?*=*http://*) which=client ;; esac
    case $(setting peer-cert-file)=$(setting listen-peer-urls) in ?*=*http://*) which=peer ;; esac
    [ -z "$which" ] || fail "the source is partway through enabling TLS (tls.$which.keepPlaintext is set). Finish that before you migrate: see docs/tls.md" 3
}

# Prints them as values of the chart. They are not copied, because the chart refuses a schedule without a location.
schedule_and_retention() {
    local name value
    for name in every=EVERY at=AT keep=KEEP keepFor=KEEP_FOR; do
        value=$(agent_setting "SNAPSHOT_${name#*=}")
        [ -z "$value" ] || printf ', snapshots.%s=%s' "${name%=*}" "$value"
    done
}

backups() {
    local backup_url changes recipients lines=''
    backup_url=$(agent_setting SNAPSHOT_TO) changes=$(agent_setting SNAPSHOT_CHANGES) recipients=$(agent_setting SNAPSHOT_RECIPIENTS)
    [ "$changes" != off ] || changes=''
    [ -z "$backup_url" ] ||
        lacks "snapshots: the source saves backups to $backup_url$(schedule_and_retention). The target saves none until you set snapshots.to and its credentials${changes:+. With snapshots.changes, the chart requires them}. Set the schedule and the retention too"
    [ -z "$changes" ] || lines=$lines$'\n'"  changes: $(quoted "$changes")"
    [ "$(agent_setting SNAPSHOT_COMPRESS)" != true ] || lines=$lines$'\n  compress: true'
    [ -z "$recipients" ] || lines=$lines$'\n'"  recipients: [${recipients//,/, }]"
    [ -z "$lines" ] || say "snapshots:   # add to this block: a second one would replace it$lines"
}

shares_namespace() { [ "$to/${to_space:-$space}" = "$from/$space" ]; }

old_name() { # keeps the name of the source's client Service, unless both sites share a namespace
    local port
    [ "$set" != "$service" ] || return 0
    port=$(kubectl_source get service "$set" --ignore-not-found -o 'jsonpath={.spec.ports[0].port}' 2>/dev/null)
    [ -n "$port" ] || return 0
    ! shares_namespace || { say "# The target's Service is $new. The Service $set belongs to the source."; return; }
    say "# The target's Service is $new. This second Service lets clients keep using the name $set."
    say "extraObjects:"
    say "  - {apiVersion: v1, kind: Service, metadata: {name: $set}, spec: {ports: [{name: client, port: $port, targetPort: client}],"
    say "      selector: {app.kubernetes.io/name: '{{ include \"etcd.name\" . }}', app.kubernetes.io/instance: '{{ .Release.Name }}', app.kubernetes.io/component: etcd}}}"
}

join_values() {
    local number domain scheme=http port list=''
    domain=$(setting advertise-client-urls)$(setting initial-advertise-peer-urls)
    port=$(sed -n 's/^[^,]*:\([0-9][0-9]*\).*/\1/p' <<<"$(setting advertise-client-urls)")
    domain=$(sed -n 's/.*\.svc\(\.[A-Za-z0-9.-]*\).*/\1/p' <<<"$domain")
    [ -z "$(setting cert-file)" ] || scheme=https
    for ((number = ${start:-0}; number < ${start:-0} + (replicas > 0 ? replicas : 3); number++)); do
        list="$list${list:+, }$scheme://$set-$number.$service.$space.svc$domain:${port:-2379}"
    done
    say "# The cluster to join. Remove this block when the migration is done."
    say "join:"
    say "  waitForMigration: true   # no pod starts before \`kubectl usher migrate\` has run its checks"
    [ -z "$(generated_setting password-secret)$(generated_setting jwt-secret)" ] || say "  copiedSecrets: true"
    [ -z "$source_peers" ] || say "  peerFrom: [$source_peers]"
    say "  endpoints: [$list]"
}

target_identity() {
    say "fullnameOverride: $new   # differs from $set, so that the members of both have distinct DNS names"
    say "annotations: {etcd-usher.io/from-set: $set}"
    say "replicaCount: $((replicas > 0 ? replicas : 3))"
    say "scaledBy: kubectl   # \`helm upgrade\` keeps the current number of replicas, but at least replicaCount while join is set"
}

derived_values() {
    target_identity
    usher_values
    image_values
    typed_values
    flag_values
    resources=$(value_part resources)
    [ -z "$(read_json object <<<"$resources")" ] || say "resources: $resources"
    volume_values
    certificates
    password
    network_policy
    backups
    [ -z "$is_chart" ] || lacks "this file lacks the source's alerts, placement and other values. To keep them all, run this again with --values FILE"
    say "# Not copied, so add those that the source has: metrics (with the alerts), restoreTest, separateNodes, nodeSelector, tolerations, affinity,"
    say "# imagePullSecrets, serviceMesh, serviceAccount.annotations, and any other value that is missing here."
    old_name
}

values_command() {
    [ "$output" != json ] || usage_error "values has no JSON output: it prints a YAML file for Helm, whose comments say what is left to do."
    from=${from:-$context} set=${from_named:+$from_set}
    [ -n "$from" ] || fail "--from is required: the kubectl context of the source (see \`kubectl config get-contexts\`)" 2
    check_peer_cidrs
    [ "${to:-$from}" = "$from" ] || refuse_single_cluster_flags
    for name in "$from" ${to:+"$to"}; do
        kubectl config get-contexts "$name" >/dev/null 2>&1 || fail "kubectl has no context \"$name\" (see \`kubectl config get-contexts\`)" 2
    done
    progress "reading the source StatefulSet"
    find_source_set
    read_source_set
    refuse_partial_tls
    read_generated_secrets
    [ ${#values_files[@]} -eq 0 ] || merge_values_files
    say "# Values of charts/etcd for the target of a migration, written by \`kubectl usher values\`. Source: StatefulSet $space/$set in context $from."
    copy_generated_secrets
    open_network_policies
    if [ ${#values_files[@]} -eq 0 ]; then derived_values; else values_from_files; fi
    join_values
}
