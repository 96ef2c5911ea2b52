# Runs etcd-usher in a pod of the "new" StatefulSet.
pod='' container=usher

enter() { # POD: selects the pod for the following commands
    for container in usher usher-init; do
        new exec "$1" -c "$container" -- etcd-usher version >/dev/null 2>&1 && { pod=$1; return; }
    done
    return 1
}
find_member_pod() {
    local name
    for name in $(pods_of new); do
        enter "$name" && return
    done
    return 1
}
usher() { new exec "$pod" -c "$container" -- etcd-usher "$@"; }

# Runs an agent command, shows its progress, and succeeds if its JSON result reports success. The first release prints
# no JSON result, so its text must match PHRASE, an extended regular expression.
confirmed() { # PHRASE COMMAND [FLAGS...]
    local phrase=$1 line status=1
    shift
    while IFS= read -r line; do
        case $line in
            '{"ok":true,'*'}') status=0 ;;
            '{"ok":'*) ;;
            *) if [ "$status" = old ] || rejects_output_flag "$line"; then status=old; else say "    $line"; fi ;;
        esac
    done < <(usher "$@" --output=json 2>&1 | plain)
    [ "$status" = old ] || return "$status"
    line=$(usher_indented "$@")
    say "$line"
    grep -qE "$phrase" <<<"$line"
}

# Runs a command of the agent, and indents its text below the step that it belongs to.
usher_indented() { usher "$@" 2>&1 | plain | without_retire_advice | sed 's/^/    /'; }
