# The preflight checks of a migration.

# `kubectl exec` also exits with 0 when the connection was lost, so only a complete JSON answer counts.
checked() { # OUTPUT of preflight; returns 0 = passed, 3 = a finding blocks the migration, 1 = incomplete output
    case $1 in *'"severity": "stop"'*) return 3 ;; esac
    grep -qE '^\[?\]$' <<<"$1"
}

# Formats the findings in preflight's JSON as text. Other lines pass through.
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
        /^    "ignored": true/ { print "      IGNORED by --ignore-checks: this check failed"; next }
        /^(\[|\]|\[\]|  \{|  \},?|    "[a-z_]+": .*|    \],?|      "[0-9a-f]+",?)$/ { next }
        { print }'
}

finding() { printf '    "%s": "%s",\n' name "$1" severity "$2" sentence "$3" fix "$4"; } # NAME SEVERITY SENTENCE FIX

# For a source pod without an agent. Prints a finding unless etcdctl has run and resolved the name; preflight itself sees whether it connected.
probe_with_etcdctl() { # POD URL
    local severity=stop
    case ,$ignored_checks, in *,name-unknown,*) severity=warn ;; esac
    case $(kubectl_source exec "$1" -- etcdctl --endpoints="$2" --command-timeout=3s endpoint status 2>&1 </dev/null) in
        *'no such host'*)
            finding name-unknown "$severity" "the source cannot reach the target: its DNS does not resolve the host name in $2" \
                "Add the name to the DNS of the source: $(command_for_sites hosts)"
            [ "$severity" = stop ] || say '    "ignored": true'
            ;;
        *'executable file not found'*) finding way-back-not-checked note "not checked: whether this pod can reach $2" "The pod has neither etcd-usher nor etcdctl" ;;
        *'(Forbidden)'*) finding way-back-not-checked note "not checked: whether this pod can reach $2" "You lack the permission pods/exec for this pod" ;;
    esac
}

# Each source pod tries the peer port that preflight holds open. A new member that the source cannot reach would stay a learner.
probe_url() { # URL
    local name response
    for name in $(pods_of source); do
        response=$(kubectl_source exec "$name" -c usher -- etcd-usher preflight --reach="$1" --output=json ${ignored_checks:+"--ignore-checks=$ignored_checks"} 2>/dev/null </dev/null)
        checked "$response"
        case $?/$response in
            0/*'"ignored": true'*) ;;
            0/*) response='' ;;
            1/*) response=$(probe_with_etcdctl "$name" "$1") ;;
        esac
        [ -z "$response" ] || printf 'From the source pod %s:\n%s\n' "$name" "$response"
    done
}

# Passes the output of preflight on, and lets the source connect when preflight announces its port.
relay() {
    local line url
    while IFS= read -r line; do
        case $line in
            '{"reach":"'*'"}') line=${line#*:\"}; probe_url "${line%\"\}}" ;;
            'command terminated with exit code'*) ;;
            [A-Z]*) if url=$(released_reach_url "$line"); then probe_url "$url"; else say "$line"; fi ;;
            *) say "$line" ;;
        esac
    done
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
    local response try flags status
    flags=$(target_etcd_flags)
    refresh_names
    for try in 1 2 3; do
        response=$(usher preflight --output=json --listen-for=20s ${flags:+"--etcd-flags=$flags"} ${ignored_checks:+"--ignore-checks=$ignored_checks"} 2>&1 | relay)
        [ $? -ne 2 ] || { status=2; break; }
        checked "$response"
        status=$?
        [ "$status" -ne 0 ] || break
        [ "$status" -ne 3 ] || addresses_reach || break
        [ "$status" -eq 3 ] || find_pod # the pod has disappeared in the meantime
        [ "$try" = 3 ] || sleep 3
    done
    say "$response" | show_findings | plain | sed 's/^/    /'
    [ "$status" -ne 0 ] || say "    no preflight check blocks the migration"
    return "$status"
}
