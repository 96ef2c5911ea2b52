# The result of `kubectl usher move -o json`.
move_steps='' move_status='' saved_snapshot=''

# Adds a step to the result, with the fields of `etcd-usher move --output=json`.
record_step() { # STEP NUMBER MEMBER REASON QUORUM TEXT
    local healthy=null voters=null tolerance=null step
    [ "$output" = json ] || return 0
    case $5 in */*/*) IFS=/ read -r healthy voters tolerance <<<"$5" ;; esac
    step=$(printf '{"step":"%s","number":%s,"member":%s,"reason":"%s","message":%s,"voters":%s,"healthy_voters":%s,"fault_tolerance":%s}' \
        "$1" "$2" "$(json_string "${3#-}")" "$4" "$(json_string "$6")" "$voters" "$healthy" "$tolerance")
    move_steps="$move_steps${move_steps:+,}$step"
}

set_move_result() {
    local ok=false is_dry=false resume=''
    [ -z "$dry" ] || is_dry=true
    case $exit_code in
        0) ok=true ;;
        3) move_status=refused ;;
        130) move_status=interrupted ;;
        *) move_status=failed ;;
    esac
    case $move_status in
        paused) resume="$(same_command) --clients=moved" ;;
        interrupted) resume=$(same_command) ;;
    esac
    result=$(printf '{"ok":%s,"dry_run":%s,"status":"%s","message":%s,"resume":%s,"snapshot":%s,"steps":[%s]}' "$ok" "$is_dry" "$move_status" \
        "$(json_string "$last_error")" "$(json_string "$resume")" "$(json_string "$saved_snapshot")" "$move_steps")
}
