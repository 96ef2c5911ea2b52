# The preflight checks of a migration.

# `kubectl exec` also exits with 0 when the connection was lost, so only a complete JSON answer counts.
checked() { # OUTPUT of preflight: 0 = fine, 3 = a finding stops the move, 1 = the answer is incomplete
    case $1 in *'"severity": "stop"'*) return 3 ;; esac
    grep -qE '^\[?\]$' <<<"$1"
}

# The findings in preflight's JSON, for people. Other lines pass through.
show_findings() {
    awk '
        function value(line, out, at) {
            sub(/^ *"[a-z]+": "/, "", line); sub(/",$/, "", line)
            for (out = ""; (at = index(line, "\\")) > 0; line = substr(line, at + 2))
                out = out substr(line, 1, at - 1) (substr(line, at + 1, 1) == "n" ? "\n        " : substr(line, at + 1, 1))
            return out line
        }
        /^    "name": /     { name = value($0); next }
        /^    "severity": / { severity = value($0); next }
        /^    "sentence": / { print severity "  " value($0) " (" name ")"; next }
        /^    "(seen|fix|paste)": / { text = value($0); if (text != "" && tolower(text) != "nothing") print "      " text; next }
        /^(\[|\]|\[\]|  \{|  \},?|    "members": .*|    \]|      "[0-9a-f]+",?)$/ { next }
        { print }'
}

# The old side's pods try the peer port that the checks hold open: whoever joins under an address that leads nowhere from there stays a learner.
# Where no etcd-usher is, etcdctl finds the way or not; a pod that cannot be asked knows nothing of it.
knock() { # URL
    local name said
    for name in $(pods_of old); do
        said=$(old exec "$name" -c usher -- etcd-usher preflight --reach="$1" --output=json 2>/dev/null </dev/null)
        checked "$said"
        case $? in
            0) continue ;;
            1)
                said=$(old exec "$name" -- etcdctl --endpoints="$1" --command-timeout=3s endpoint status 2>&1 </dev/null)
                case $said in *'no such host'*) ;; *) continue ;; esac
                said=$(printf '    "%s": "%s",\n' name no-name severity stop \
                    sentence "members there would not reach the new ones: no name server there knows the name of $1" \
                    fix "Make it known in that side's DNS, too: $(hosts_line)")
                ;;
        esac
        say "From the old side's $name:"
        say "$said"
    done
}

# Passes the checks' words on, and has the other side knock when they say that the port is open.
relay() {
    local line
    while IFS= read -r line; do
        case $line in
            '{"reach":"'*'"}') line=${line#*:\"}; knock "${line%\"\}}" ;;
            'Our peer port is open'*--reach=*) knock "${line##*--reach=}" ;; # the first release
            'command terminated with exit code'*) ;;
            *) say "$line" ;;
        esac
    done
}

# A name that is a moment old may not be known everywhere yet.
check() {
    local said try flags status
    flags=$(get new '{.spec.template.spec.containers[?(@.name=="etcd")].command[*]} {.spec.template.spec.containers[?(@.name=="etcd")].args[*]}' |
        tr ' ' '\n' | grep '^--..*=' | tr '\n' ' ')
    for try in 1 2 3; do
        said=$(usher preflight --output=json --listen-for=20s ${flags:+"--etcd-flags=$flags"} 2>&1 | relay)
        checked "$said"
        status=$?
        [ "$status" -ne 0 ] || break
        [ "$status" -ne 3 ] || addresses_reach || break
        [ "$status" -eq 3 ] || find_pod # it has gone in the meantime
        [ "$try" = 3 ] || sleep 3
    done
    say "$said" | show_findings | plain | sed 's/^/    /'
    [ "$status" -ne 0 ] || say "    no finding stops the move"
    return "$status"
}
