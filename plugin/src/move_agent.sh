# Asks `etcd-usher move` for the next step of a migration.
answer='' # one line for each step: STEP NUMBER MEMBER REASON QUORUM TEXT, where QUORUM is HEALTHY/VOTERS/TOLERANCE, none or unknown

ready_pods() { # SITE: prints NAME/ADDRESS
    kubectl_at "$1" get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.deletionTimestamp}/{.status.conditions[?(@.type=="Ready")].status}/{.metadata.name}/{.status.podIP}{"\n"}{end}' |
        sed -n "s|^$(set_of "$1")//True/||p"
}

# Ready pods come first, because the others may be on a failed node.
# shellcheck disable=SC2046 # one word for each pod
choose_pod() { enter $(ready_pods target | cut -d/ -f1) || find_pod; }

# Converts the agent's JSON to the format of `answer`. Fails if there is no step or a line is incomplete: `kubectl exec` can lose output.
steps_from_json() {
    awk '
        function field(name, pattern, text) {
            if (!match($0, "\"" name "\":" pattern)) return ""
            text = substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
            gsub(/^"|"$/, "", text)
            return text
        }
        !/^[{]"step":/ { next }
        {
            step = field("step", "\"[a-z-]+\""); number = field("number", "[0-9]+"); reason = field("reason", "\"[a-z0-9-]+\"")
            member = field("member", "\"[0-9a-f]+\""); voters = field("voters", "[0-9]+"); text = field("message", "\"([^\"\\\\]|\\\\.)*\"")
            if (!/[}]$/ || step == "" || number == "" || reason == "") { count = 0; exit }
            gsub(/\\"/, "\"", text)
            quorum = voters == "" ? "none" : field("healthy_voters", "[0-9]+") "/" voters "/" field("fault_tolerance", "[0-9]+")
            print step, number, (member == "" ? "-" : member), reason, quorum, text
            count++
        }
        END { exit count == 0 }'
}

# In `answer`, the "old side" is the StatefulSet of --from, even on a rollback. The agent keeps these words for the first plugin.
with_role_names() { sed 's/old side/source/g; s/new side/target/g'; }

ask_pod() { # WORD...
    local output
    output=$(within_seconds 30 usher move "$@" --output=json 2>&1)
    case $? in
        0) answer=$(steps_from_json <<<"$output") ;;
        2) answer=$(steps_from_released_pod "$@") || { answer=$output; return 1; } ;;
        *) answer=$output; return 1 ;;
    esac && answer=$(with_role_names <<<"$answer")
}

# Sets `answer`. The pod that answered last may have gone since.
ask_for_step() { # WORD...
    local try
    [ -z "$pod" ] || ! ask_pod "$@" || return 0
    for try in 1 2 3 4; do
        choose_pod
        ask_pod "$@" && return
        [ "$try" = 4 ] || sleep "$try"
    done
    fail "no response from etcd-usher in the pod $pod${answer:+: $(plain <<<"$answer")}. $state"
}
