# `kubectl usher remove-member MEMBER...`. The agent decides.
remove_member_help() {
    cat <<TEXT
usage: kubectl usher remove-member MEMBER... [-n NAMESPACE] [FLAGS]

Removes members that are dead, or that run without an agent, one at a time. MEMBER is a name, ID,
URL or host from \`kubectl usher status\`. Shows the steps, and asks first. Deletes no pod or volume.
Refuses for a member whose agent runs. The remaining voters must form a healthy quorum.

To give a pod a new member, use \`replace\`. After a permanent loss of quorum, use \`rescue\`.

examples:
  kubectl usher remove-member etcd-2 -n prod --dry-run
  kubectl usher remove-member 8e9e05c52164694d -n prod

flags:
  -y, --yes                    do not ask for confirmation
  --dry-run                    print the steps, and change nothing

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

remove_member_operands() { say MEMBER; }
remove_member_flag() { target_flag "$@"; }

call_removal() { # SECONDS WORD...
    local agent_limit=$(($1 + 20))
    call_agent remove-member --timeout="$1s" "${@:2}" || case $agent_exit in
        2 | 3) fail "the removal was refused. $state" "$agent_exit" ;;
        4 | 143) fail "the removal timed out. It needs a quorum: check $(own_set_command status). If the quorum is lost permanently, see \`kubectl usher rescue --help\`. $state" 4 ;;
        *) agent_failed "$state" ;;
    esac
}

# shellcheck disable=SC2086 # one word for each member
remove_member_command() {
    local member member_ids is_dry=false
    [ $# -gt 0 ] || usage_error "remove-member needs the name or the ID of a member."
    for member in "$@"; do
        case $member in '' | -*) usage_error "\"$member\" is not the name or the ID of a member." ;; esac
    done
    outage_advice="A removal needs a quorum, so start the pods first. If their volumes are lost, see \`kubectl usher restore --help\`."
    enter_target
    progress "checking the members from $pod"
    call_removal 20 --dry-run "$@"
    member_ids=$(json_items "$answer" members | paste -sd' ' -) || fail_for_missing_field members
    if [ -z "$member_ids" ]; then
        say "There is no member to remove. $state"
    elif [ -n "$dry" ]; then
        say "This was a dry run: nothing was changed."
    else
        say "A removed member cannot start again with its data."
        confirm "Remove these members ($member_ids) from the cluster of $to_set in $(namespace_text)?"
        state="Some members may have been removed. To continue: $(own_set_command remove-member $member_ids)"
        progress "removing the members from $pod"
        # By ID: a new member may have taken the name while the user read the plan.
        call_removal 120 $member_ids
    fi
    [ -z "$dry" ] || is_dry=true
    result="{\"ok\":true,\"dry_run\":$is_dry,\"members\":$(json_strings $member_ids)}"
}
