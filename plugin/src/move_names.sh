# Keeps the DNS names of both sides current during a migration, with `kubectl usher names`.
names='' # the PID of the process that does it

known_names() { # in a shell of its own: the process is the program itself
    exec "$BASH" "$self" names ${kubectl_flags[@]+"${kubectl_flags[@]}"} --from "$from" --to "$to" ${from_space:+--from-namespace "$from_space"} ${to_space:+--to-namespace "$to_space"} "$@"
}
keep_names() {
    [ "$from" != "$to" ] && [ -z "$dry" ] || return 0
    (known_names --from-set "$from_set" --to-set "$to_set") || return 0
    known_names --from-set "$from_set" --to-set "$to_set" --keep --while $$ >/dev/null 2>&1 &
    names=$!
    at_exit forget_names
}
forget_names() { # with --remove for good
    [ -n "$names" ] || return 0
    kill "$names" 2>/dev/null
    wait "$names" 2>/dev/null
    names=''
    [ "${1:-}" != --remove ] || (known_names --from-set "$from_set" --to-set "$to_set" --remove)
}

# Names alone do not help where the pods' addresses lead nowhere: asked when the checks have found something, so that this is said first.
addresses_reach() {
    local found urls=''
    [ -n "$names" ] || return 0
    found=$(known_names --from-set "$from_set" --to-set "$to_set" --addresses)
    urls=$(sed -n 's|.* \(.*:.*\)|http://[\1]:2380|p; s|.* \([0-9.]*\)$|http://\1:2380|p' <<<"$found" | paste -sd, -)
    case $(usher preflight --reach="$urls" --output=json 2>/dev/null) in *'"name": "silent"'*) ;; *) return 0 ;; esac
    say "  No pod of $to reaches the addresses of $from's pods. Give each pod a Service of its own, on both sides, with an address that leads there from outside;"
    say "  the same command then finds them. In charts/etcd: --set service.perPod.enabled=true,service.perPod.count=3. Elsewhere, for each pod:"
    say "    $(line_of old expose pod "${found%% *}" "--name=${found%% *}" --type=LoadBalancer "--selector=statefulset.kubernetes.io/pod-name=${found%% *}")"
    return 1
}
