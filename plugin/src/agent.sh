# Runs etcd-usher in a pod of the target StatefulSet.
pod='' container=usher
agent_filter=agent_text
agent_limit='' # seconds; a command with a limit gets no standard input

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

# --- capabilities ---
# Returns 0 if the selected agent has this command or flag, 1 if it does not, and 2 if that is unknown.
has_capability() { # NAME
    local version
    version=$(within_seconds 20 usher version --output=json 2>/dev/null)
    [ $? -ne 2 ] || { old_agent_has "$1"; return; }
    json_field "$version" 'capabilities.#' >/dev/null || return 2
    json_items "$version" capabilities | grep -xF -- "$1" >/dev/null
}

# A failed or lost connection proves nothing.
agent_lacks() { has_capability "$1"; [ $? -eq 1 ]; } # NAME
require_capability() { ! agent_lacks "$1" || needs_newer_agent "${2:-$1}"; } # NAME [what the user has typed]
needs_newer_agent() { fail "$1 needs a newer etcd-usher in the pods of $to_set. Nothing was changed." 3; }

# A test for enter_if. During an upgrade, only some agents may have the command. The plugin's `rescue` is a restore.
knows_command() { # POD
    local pod=$1 container
    for container in usher usher-init; do
        has_capability "${command/rescue/restore}" && { say "$pod $container"; return; }
    done
    return 1
}

# --- commands with a result ---
# `kubectl exec` can lose the end of the output and still exit with 0. So only the JSON result, which comes last, proves success.
exec_agent() { ${agent_limit:+within_seconds "$agent_limit"} kubectl_target exec -i "$pod" -c "$container" -- etcd-usher "$@"; }

# Shows standard error through `agent_filter` as it comes, writes standard output to the file `answer`, and sets `agent_exit` and
# `filter_exit`. Standard input is passed on.
run_agent() { # COMMAND --output=json|--for-plugin [FLAGS...]
    local runner=exec_agent
    make_scratch
    ! prints_no_result "$1" "$2" || runner=exec_old_agent
    "$runner" "$@" 2>&1 >"$scratch/answer" | "$agent_filter"
    agent_exit=${PIPESTATUS[0]} filter_exit=${PIPESTATUS[1]}
}

# Sets `answer` to the result, or to nothing if that is incomplete. True only if it says "ok".
accept_answer() { # JSON
    answer=$1
    case $(json_field "$answer" ok) in true) return 0 ;; false) ;; *) answer='' ;; esac
    return 1
}

# Runs a command for its result. The objects before it go to the file `items`, one on each line.
call_agent() { # COMMAND [FLAGS...]
    run_agent "$1" --output=json "${@:2}"
    read_json lines <"$scratch/answer" >"$scratch/objects"
    sed '$d' "$scratch/objects" >"$scratch/items"
    accept_answer "$(tail -n 1 "$scratch/objects")"
}

# Runs a command for its result, and prints the agent's own table or report.
call_for_text() { # COMMAND [FLAGS...]
    run_agent "$1" --for-plugin "${@:2}"
    sed '$d' "$scratch/answer" | plain
    accept_answer "$(tail -n 1 "$scratch/answer")"
}

call_for_output() { if [ "$output" = json ]; then call_agent "$@"; else call_for_text "$@"; fi; }

# These two indent the agent's text below the step of a migration that it belongs to.
call_indented() { make_scratch; call_agent "$@" 2>&1 </dev/null | sed 's/^/    /'; }
usher_indented() { usher "$@" 2>&1 | plain | without_retire_advice | sed 's/^/    /'; }

# Prints a field of `answer` that is a name, an ID or a number. Fails if it is missing, empty or anything else.
answer_word() { json_field "$answer" "$1" | LC_ALL=C grep -xE '[A-Za-z0-9._-]+'; } # PATH
fail_for_missing_field() { # PATH
    fail "the response of etcd-usher in $pod has no valid field \"$1\". Check that the plugin's version matches the agent's: $(own_command version). $state"
}

agent_text() {
    local line
    plain | while IFS= read -r line; do
        case $line in 'command terminated with exit code'*) ;; 'etcd-usher '*': '*) say "$line" >&2 ;; *) say "$line" ;; esac
    done
}

# Exits after call_agent has failed, with the agent's exit code.
agent_failed() { # CONSEQUENCE
    result=$answer
    case $agent_exit in 2 | 3 | 4) ;; *) agent_exit=1 ;; esac
    [ -n "$answer" ] || fail "etcd-usher in $pod returned no complete result. $1" "$agent_exit"
    fail "$command failed ($(json_field "$answer" reason)). $1" "$agent_exit"
}
