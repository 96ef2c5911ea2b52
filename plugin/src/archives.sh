# `kubectl usher archives [POD]`. Each volume has its own archives, so the agent of each pod is asked.
archive_deletion='' # --delete=NAME or --delete-replaced

archives_help() {
    cat <<TEXT
usage: kubectl usher archives [POD] [-n NAMESPACE] [FLAGS]
       kubectl usher archives POD --delete NAME | --delete-replaced [-n NAMESPACE] [FLAGS]

Lists the archives on the volume of POD, or of all pods. An archive is member data that the agent
moved aside, such as after a removal or a restore. It may contain writes that no snapshot has.
A pod need not be ready, but its agent must run. Exits with 1 if a pod could not be asked.

examples:
  kubectl usher archives -n prod
  kubectl usher archives etcd-1 --delete-replaced -n prod --dry-run

flags:
  --delete NAME                delete this archive of POD, even if its member cannot start
  --delete-replaced            delete the data that restores replaced, if POD is a healthy voter
  -y, --yes                    do not ask for confirmation
  --dry-run                    print what would be deleted, and change nothing

$(shared_help 'the only one that runs etcd-usher')
TEXT
}

archives_operands() { [ $# -gt 0 ] || say POD; }
archives_flag() { # FLAG VALUE
    case $1 in
        --delete | --delete-replaced)
            [ -z "$archive_deletion" ] || usage_error "give only one --delete or --delete-replaced."
            [ "$1/$2" != --delete/ ] || usage_error "--delete needs a value."
            archive_deletion=$1${2:+=$2}
            ;;
        *) target_flag "$@" ;;
    esac
}

call_archives() { # SECONDS FLAG...
    local agent_limit=$1
    call_for_text archives "${@:2}" >"$scratch/archives" || { cat "$scratch/archives" >&2; return 1; }
    sed "s/^/$pod: /" "$scratch/archives"
}

# Sets `answer`, or else `problem`.
read_archives_of() { # POD
    problem=''
    progress "reading the archives of $1"
    if ! enter "$1"; then
        problem='cannot run etcd-usher in this pod'
    elif agent_lacks archives; then
        problem='its etcd-usher is too old to list archives'
    elif ! call_archives 30; then
        problem='etcd-usher could not list the archives'
    fi
}

list_archives() { # POD...
    local name problem rows='' unknown=''
    for name in "$@"; do
        read_archives_of "$name"
        if [ -n "$problem" ]; then
            say "$name: unknown: $problem"
            unknown="$unknown $name" answer='{"archives":null}'
        elif [[ $(answer_word replaced_bytes) == [1-9]* ]]; then
            say "$name: to delete the data that restores replaced: $(own_command archives "$name") --delete-replaced"
        fi
        rows="$rows${rows:+,}$(with_json_fields "\"name\":\"$name\",\"error\":$(json_string "$problem")" "$answer")"
    done
    result="{\"ok\":true,\"pods\":[$rows]}"
    [ -n "$unknown" ] || return 0
    result="{\"ok\":false,\"pods\":[$rows]}"
    fail "the archives of these pods are unknown:$unknown. $outage_advice Check the pods: $(printed_kubectl target get pods -o wide)"
}

delete_archives() {
    local plan
    enter_any "$subject"
    require_capability archives
    progress "reading the archives of $pod"
    call_archives 30 "$archive_deletion" --dry-run || agent_failed "$state"
    plan=$answer
    if [ -z "$dry" ] && [ "$(answer_word 'archives.#')" != 0 ]; then
        confirm "Delete these archives of $pod in $(namespace_text)? This cannot be undone."
        call_archives 30 "$archive_deletion" --dry-run >/dev/null || agent_failed "$state"
        [ "$answer" = "$plan" ] || fail "the archives of $pod have changed since they were listed. Run the command again. $state" 3
        state="Some archives may have been deleted. To see the rest: $(own_command archives "$pod")"
        progress "deleting the archives of $pod"
        call_archives 300 "$archive_deletion" || agent_failed "$state"
    fi
    result=$(with_json_fields "\"name\":\"$pod\"" "$answer")
}

# shellcheck disable=SC2046 # one word for each pod
archives_command() {
    [ $# -gt 0 ] || [ -z "$archive_deletion" ] || usage_error "${archive_deletion%%=*} needs the name of a pod, such as etcd-1."
    outage_advice='Only the running agent of a pod can read its volume.'
    make_scratch
    if [ $# -eq 0 ]; then
        find_target
        list_archives $(sort <<<"$target_pods")
        return
    fi
    find_target_of_pod "$@"
    if [ -n "$archive_deletion" ]; then delete_archives; else list_archives "$subject"; fi
}
