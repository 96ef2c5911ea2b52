# Shell completion. kubectl 1.26 and later run kubectl_complete-usher with the words typed so far, and read one candidate from each line.
# The last line is cobra's directive: 0 = also offer files, 4 = do not.
complete_words() { # WORD... UNFINISHED-WORD
    local current='' command_at table kind='' prefix=''
    [ $# -eq 0 ] || { current=${!#}; set -- "${@:1:$#-1}"; }
    [ "${1:-}" != help ] || shift
    find_command "$@"
    if [ "$command_at" -gt 0 ]; then
        command=$(resolve_alias "${!command_at}")
        is_command "$command" || { say :4; return; }
        set -- "${@:1:command_at-1}" "${@:command_at+1}"
        table=$({ "${command//-/_}_help"; kubectl_flags_help; } | flag_table)
    else
        table=$({ target_help; kubectl_flags_help; } | flag_table)
    fi
    read_typed_flags "$table" "$@"
    case $kind/$current in
        /--*=*) ! look_up_flag "$current" "$table" || kind=$flag_kind current=$flag_value ;;
        /-*) kind=FLAG ;;
        /*) if [ -z "$command" ]; then kind=COMMAND; elif declare -F "${command//-/_}_operands" >/dev/null; then kind=$("${command//-/_}_operands" ${operands[@]+"${operands[@]}"}); fi ;;
    esac
    case $kind/$current in *,.../*,*) prefix=${current%,*}, ;; esac
    candidates "${kind%,...}" "$table" 2>/dev/null | plain | prefix=$prefix current=$current awk 'NF && index(ENVIRON["prefix"] $0, ENVIRON["current"]) == 1 || NF && ENVIRON["current"] == "" { print ENVIRON["prefix"] $0 }'
    case $kind in FILE | SNAPSHOT) say :0 ;; *) say :4 ;; esac
}

# Sets `operands`, the flags that say where to look, and `kind` if the last word is a flag that lacks its value.
read_typed_flags() { # TABLE WORD...
    local table=$1 word
    shift
    while [ $# -gt 0 ]; do
        word=$1
        shift
        case $word in -?*) ;; *) operands+=("$word"); continue ;; esac
        look_up_flag "$word" "$table" || continue
        if [ "$flag_kind" != . ] && [ -z "$has_value" ]; then
            [ $# -gt 0 ] || { kind=$flag_kind; return; }
            flag_value=$1
            shift
        fi
        case $flag/$flag_kind in
            --namespace/*) to_space=$flag_value ;;
            */CONTEXT) context=$flag_value ;;
            *) ! is_kubectl_flag "$flag" || kubectl_flags+=("$flag${flag_value:+=$flag_value}") ;;
        esac
    done
}

names_in_api() { # KIND
    kubectl ${context:+--context "$context"} ${to_space:+--namespace "$to_space"} get "$1" --request-timeout=3s -o name </dev/null | sed 's|.*/||'
}

candidates() { # KIND TABLE
    case $1 in
        COMMAND)
            usage | awk '/^  [a-z][a-z-]*  / { name = $1; sub(/^ *[a-z-]+ */, ""); print name "\t" $0 }'
            case $current in mo*) printf 'move\talias of migrate\n' ;; esac
            ;;
        FLAG) awk '{ name = $1; sub(/^[^ ]+ [^ ]+ [^ ]+ /, ""); print name "\t" $0 } END { print "--help\tprint the help" }' <<<"$2" ;;
        CONTEXT) kubectl config get-contexts -o name ;;
        NAMESPACE) names_in_api namespaces ;;
        STATEFULSET) names_in_api statefulsets ;;
        POD) names_in_api pods | grep -- '-[0-9][0-9]*$' ;;
        *'|'*) tr '|' '\n' <<<"$1" ;;
    esac
}
