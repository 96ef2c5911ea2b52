# Runs etcd-usher in a pod of the target StatefulSet.
pod='' container=usher

# Prints "POD CONTAINER" if the command succeeds in one of the agent's containers.
run_in_either_container() { # POD WORD...
    local name
    for name in usher usher-init; do
        kubectl_target exec "$1" -c "$name" -- etcd-usher "${@:2}" >/dev/null && { say "$1 $name"; return; }
    done
    return 1
}
runs_agent() { run_in_either_container "$1" version; }

# Selects the first pod that passes the test for the following commands. On failure the selection is unchanged.
enter_if() { # TEST POD...
    local found
    found=$(first_to_succeed "$@") || return 1
    pod=${found% *} container=${found#* }
}
enter() { enter_if runs_agent "$@"; } # POD...

# shellcheck disable=SC2046 # one word for each pod
find_member_pod() { enter $(pods_of target); }
usher() { kubectl_target exec "$pod" -c "$container" -- etcd-usher "$@"; }

# Runs an agent command, shows its progress, and succeeds if its JSON result reports success. The first release prints
# no JSON result, so its text must match PHRASE, an extended regular expression.
confirmed() { # PHRASE COMMAND [FLAGS...]
    local phrase=$1 answer text
    shift
    make_scratch
    usher "$@" --output=json 2>&1 >"$scratch/answer" | plain | indent_unless_flag_rejected
    [ "${PIPESTATUS[2]}" -ne 0 ] || { read_answer; return; }
    text=$(usher_indented "$@")
    say "$text"
    grep -qE "$phrase" <<<"$text"
}

indent_unless_flag_rejected() {
    local line
    while IFS= read -r line; do
        ! rejects_output_flag "$line" || { cat >/dev/null; return 1; }
        say "    $line"
    done
}

# Runs a command of the agent, and indents its text below the step that it belongs to.
usher_indented() { usher "$@" 2>&1 | plain | without_retire_advice | sed 's/^/    /'; }
