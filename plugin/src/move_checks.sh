# The preflight checks of a migration.

# Prints the findings in preflight's JSON as text. Returns 0 if they allow the migration, 3 if one blocks it, and 1 if that is unknown:
# `kubectl exec` also exits with 0 when the connection was lost.
show_findings() {
    query_json array '
        split("seen fix paste", details, " ")
        for (n = 0; n < json["#"] + 0; n++) {
            severity = json[n ".severity"]
            if (severity == "stop") status = 3; else if (severity != "note" && severity != "warn" && !status) status = 1
            report = report severity "  " json[n ".sentence"] " (" json[n ".name"] ")\n"
            for (i = 1; i <= 3; i++) if ((text = json[n "." details[i]]) != "" && tolower(text) != "nothing") report = report "      " text "\n"
            if (json[n ".ignored"] == "true") report = report "      IGNORED by --ignore-checks: this check failed\n"
        }
        gsub(/\036/, "\n        ", report)
        printf "%s", report
        exit status + 0' $'\036'
}

has_finding() { # FIELD VALUE
    query_json array 'for (n = 0; n < json["#"] + 0; n++) if (json[n ".'"$1"'"] == "'"$2"'") exit 0; exit 1'
}

finding() { # NAME SEVERITY SENTENCE FIX [IGNORED]
    printf '[{"name":"%s","severity":"%s","sentence":%s,"fix":%s,"ignored":%s}]' "$1" "$2" "$(json_string "$3")" "$(json_string "$4")" "${5:-false}" |
        show_findings
}

# For a source pod without an agent. Prints a finding unless etcdctl has run and resolved the name; preflight itself sees whether it connected.
probe_with_etcdctl() { # POD URL
    local severity=stop is_ignored=false
    case ,$ignored_checks, in *,name-unknown,*) severity=warn is_ignored=true ;; esac
    case $(kubectl_source exec "$1" -- etcdctl --endpoints="$2" --command-timeout=3s endpoint status 2>&1 </dev/null) in
        *'no such host'*)
            finding name-unknown "$severity" "the source cannot reach the target: its DNS does not resolve the host name in $2" \
                "Add the name to the DNS of the source: $(command_for_sites hosts)" "$is_ignored"
            ;;
        *'executable file not found'*) finding way-back-not-checked note "not checked: whether this pod can reach $2" "The pod has neither etcd-usher nor etcdctl" ;;
        *'(Forbidden)'*) finding way-back-not-checked note "not checked: whether this pod can reach $2" "You lack the permission pods/exec for this pod" ;;
    esac
}

# Each source pod tries the peer port that preflight holds open. A new member that the source cannot reach would stay a learner.
# Returns 3 if a finding blocks the migration.
probe_url() { # URL
    local name response text status=0
    for name in $(pods_of source); do
        response=$(kubectl_source exec "$name" -c usher -- etcd-usher preflight --reach="$1" --output=json ${ignored_checks:+"--ignore-checks=$ignored_checks"} 2>/dev/null </dev/null)
        text=$(show_findings <<<"$response")
        case $? in
            0) has_finding ignored true <<<"$response" || text='' ;;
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
        if { [[ $line == *reach* ]] && url=$(json_field "$line" reach); } || url=$(released_reach_url "$line"); then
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
    local try flags status exits
    flags=$(target_etcd_flags)
    make_scratch
    refresh_names
    for try in 1 2 3; do
        usher preflight --output=json --listen-for=20s ${flags:+"--etcd-flags=$flags"} ${ignored_checks:+"--ignore-checks=$ignored_checks"} 2>&1 >"$scratch/findings" |
            relay >"$scratch/report"
        exits=${PIPESTATUS[0]}/${PIPESTATUS[1]}
        show_findings <"$scratch/findings" >>"$scratch/report"
        status=$?
        case $exits in 2/*) status=2; break ;; */0) ;; *) status=3 ;; esac
        [ "$status" -ne 0 ] || break
        [ "$status" -ne 3 ] || addresses_reach || break
        [ "$status" -eq 3 ] || find_pod # the pod has disappeared in the meantime
        [ "$try" = 3 ] || sleep 3
    done
    plain <"$scratch/report" | sed '/^command terminated with exit code/d; s/^/    /'
    [ "$status" -ne 0 ] || say "    no preflight check blocks the migration"
    return "$status"
}
