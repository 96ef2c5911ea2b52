# Asks `etcd-usher move` for the next step of a migration.
answer='' # one line for each step: STEP NUMBER MEMBER REASON QUORUM TEXT, where QUORUM is HEALTHY/VOTERS/TOLERANCE, none or unknown

ready_pods() { # SITE: prints NAME/ADDRESS
    kubectl_at "$1" get pods -o 'jsonpath={range .items[*]}{.metadata.ownerReferences[0].name}/{.metadata.deletionTimestamp}/{.status.conditions[?(@.type=="Ready")].status}/{.metadata.name}/{.status.podIP}{"\n"}{end}' |
        sed -n "s|^$(set_of "$1")//True/||p"
}

# Ready pods come first, because the others may be on a failed node.
# shellcheck disable=SC2046 # one word for each pod
choose_pod() { enter $(ready_pods target | cut -d/ -f1) || find_pod; }

# Converts the agent's JSON to the format of `answer`. Fails if there is no step or one is incomplete: `kubectl exec` can lose output.
steps_from_json() {
    query_json sequence '
        if (json["#"] == "0") exit 1
        for (n = 0; n < json["#"] + 0; n++) {
            step = json[n ".step"] " " json[n ".number"] " " (json[n ".member"] == "" ? "-" : json[n ".member"]) " " json[n ".reason"]
            if (step !~ /^[a-z-]+ [0-9]+ (-|[0-9a-f]+) [a-z0-9-]+$/) exit 1
            is_null = (n ".voters") in json && json[n ".voters"] == ""
            quorum = json[n ".healthy_voters"] "/" json[n ".voters"] "/" json[n ".fault_tolerance"]
            steps = steps step " " (quorum ~ /^[0-9]+\/[0-9]+\/[0-9]+$/ ? quorum : is_null ? "none" : "unknown") " " json[n ".message"] "\n"
        }
        printf "%s", steps'
}

# In `answer`, the "old side" is the StatefulSet of --from, even on a rollback. The agent keeps these words for the first plugin.
with_role_names() { sed 's/old side/source/g; s/new side/target/g'; }

ask_pod() { # WORD...
    local output
    make_scratch
    choose_source_flag || return
    output=$(within_seconds 30 usher move "$@" ${source_flag:+"$source_flag"} --output=json 2>"$scratch/stderr")
    case $? in
        0) answer=$(steps_from_json <<<"$output") ;;
        2) answer=$(steps_from_released_pod "$@") ;;
        *) false ;;
    esac || { answer=$(cat "$scratch/stderr"; say "$output"); return 1; }
    answer=$(with_role_names <<<"$answer")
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
