# Parses the command line. The --help of a command is its table of flags, so help, parser and completion cannot disagree. A flag is one line:
#   "  -n, --namespace NAMESPACE   text"
# The word after the flag says that it takes a value: "a|b" allows only those, and CONTEXT, NAMESPACE, STATEFULSET, POD and FILE are completed.
# In "--flag[=VALUE]" the value is optional, and has to follow the equals sign.
# These flags are stored here for every command that lists them:
context='' yes='' dry='' output='' # --context, --yes, --dry-run, --output
operands=() typed_words=()

# Turns the flags of a --help into lines of "LONG SHORT VALUE TEXT", with "." for a missing part.
flag_table() {
    awk '/^  -/ {
        term = text = substr($0, 3); sub(/  .*/, "", term); text = substr(text, length(term) + 1); sub(/^ */, "", text)
        short = "."; if (term ~ /^-[a-z], /) { short = substr(term, 1, 2); term = substr(term, 5) }
        sub(/\[=/, " [", term)
        print (term ~ / / ? substr(term, 1, index(term, " ") - 1) : term), short, (term ~ / / ? substr(term, index(term, " ") + 1) : "."), text
    }'
}

flags_of() { # COMMAND...
    local name
    {
        for name in "$@"; do
            "${name//-/_}_help"
            ! declare -F "${name//-/_}_unlisted_flags" >/dev/null || "${name//-/_}_unlisted_flags"
        done
        kubectl_flags_help
        say '  -y, --yes   (every command accepts it, for scripts)'
    } | flag_table
}

# Sets `flag` to the long spelling of WORD's flag, `flag_kind` to its kind of value or ".", and `flag_value` and `has_value` to a value within WORD.
look_up_flag() { # WORD TABLE
    local name=${1%%=*} short
    flag_value='' has_value=''
    case $1 in
        --*=* | -?=*) flag_value=${1#*=} has_value=yes ;;
        --*) ;;
        -??*) name=${1:0:2} flag_value=${1:2} has_value=yes ;;
    esac
    case $name in --from-context | --to-context) name=${name%-context} ;; esac
    while read -r flag short flag_kind _; do
        [ "$name" = "$flag" ] || [ "$name" = "$short" ] || continue
        case $flag_kind in *']') case $has_value/$flag_value in / | yes/true | yes/false) flag_kind=. ;; esac ;; esac
        return 0
    done <<<"$2"
    flag=$name
    return 1
}

# Prints ' Did you mean "X"?' for the candidate that is nearest to WORD, if one is near.
suggest() { # WORD; the candidates are on standard input
    typed=$1 awk '
        function least(a, b) { return a < b ? a : b }
        function distance(a, b, i, j, d) {
            for (i = 0; i <= length(a); i++) for (j = 0; j <= length(b); j++) {
                if (i == 0 || j == 0) { d[i, j] = i + j; continue }
                d[i, j] = least(least(d[i - 1, j], d[i, j - 1]) + 1, d[i - 1, j - 1] + (substr(a, i, 1) != substr(b, j, 1)))
                if (i > 1 && j > 1 && substr(a, i - 1, 2) == substr(b, j, 1) substr(b, j - 1, 1)) d[i, j] = least(d[i, j], d[i - 2, j - 2] + 1)
            }
            return d[length(a), length(b)]
        }
        BEGIN { word = substr(ENVIRON["typed"], 1, 64); sub(/^-+/, "", word); limit = length(word) > 4 ? 3 : 2 }
        {
            name = $1; sub(/^-+/, "", name)
            found = length(word) > 2 && index(name, word) == 1 ? 1 : distance(word, name)
            if (found < limit && length(word) > 1) { limit = found; best = $1 }
        }
        END { if (best != "") printf " Did you mean \"%s\"?", best }'
}

usage_error() { fail "$1"$'\n'"See \`kubectl usher${command:+ $command} --help\`." 2; }

# Sets `command_at` to the position of the first word that is neither a flag nor its value, or to 0.
find_command() {
    local table=''
    for ((command_at = 1; command_at <= $#; command_at++)); do
        case ${!command_at} in -?*) ;; *) return 0 ;; esac
        # shellcheck disable=SC2046 # one word for each command
        table=${table:-$(flags_of $(commands))}
        if look_up_flag "${!command_at}" "$table" && [ "$flag_kind" != . ] && [ -z "$has_value" ]; then command_at=$((command_at + 1)); fi
    done
    command_at=0
}

is_command() { case $1 in *[!a-z-]*) return 1 ;; esac; declare -F "${1//-/_}_command" >/dev/null && declare -F "${1//-/_}_help" >/dev/null; }

resolve_alias() { if [ "$1" = move ]; then say migrate; else say "$1"; fi; } # WORD

choose_command() { # WORD
    local meant=$1
    case $1 in backup) meant=snapshot ;; compact | defragment | shrink) meant=defrag ;; permit) meant=approve ;; undo) meant=undelete ;; history) meant=changes ;; retire) meant=remove-member ;; esac
    is_command "$(resolve_alias "$1")" || usage_error "unknown command \"$1\".$({ commands; say move; } | suggest "$meant")"
    command=$(resolve_alias "$1")
}

store_flag() { # FLAG VALUE
    case $1 in
        --yes) yes=yes ;;
        --dry-run) dry=yes ;;
        --output) output=$2 ;;
        --context) context=$2; "${command//-/_}_flag" "$@" ;;
        *) if is_kubectl_flag "$1"; then kubectl_flags+=("$1${2:+=$2}"); else "${command//-/_}_flag" "$@"; fi ;;
    esac
}

check_and_store_flag() { # after look_up_flag
    case $flag_kind/$has_value/$flag_value in
        ./yes/false) return 0 ;;
        .// | ./yes/true) flag_value='' ;;
        ./*) usage_error "$flag takes no value." ;;
    esac
    case $flag_kind in *'|'*)
        case "|$flag_kind|" in *"|${flag_value//|/ }|"*) ;; *) usage_error "$flag: \"$flag_value\" is not allowed: use ${flag_kind//|/ or }." ;; esac
        ;;
    esac
    store_flag "$flag" "$flag_value"
}

parse_flags() {
    local table word
    table=$(flags_of "$command")
    while [ $# -gt 0 ]; do
        word=$1
        shift
        case $word in
            --) operands+=("$@"); return ;;
            -?*) ;;
            *) operands+=("$word"); continue ;;
        esac
        look_up_flag "$word" "$table" || usage_error "$flag: no such flag for $command.$(suggest "${word%%=*}" <<<"$table")"
        case $word in --*) ;; *) ! look_up_flag "-$word" "$table" || usage_error "${word%%=*}: a long flag begins with two dashes: $flag." ;; esac
        look_up_flag "$word" "$table"
        if [ "$flag_kind" != . ] && [ -z "$has_value" ]; then
            case ${1---} in -?*) usage_error "$word needs a value." ;; esac
            flag_value=$1
            shift
        fi
        check_and_store_flag
    done
}

reject_operand() { # WORD
    local hint=''
    ! declare -F "${command//-/_}_operand_hint" >/dev/null || hint=$("${command//-/_}_operand_hint" "$1")
    usage_error "unexpected argument \"$1\". ${hint:-To give a flag several values, separate them with commas.}"
}

parse_arguments() {
    local word command_at wants_help=''
    typed_words=("$@")
    for word in "$@"; do
        case $word in --) break ;; -h | --help) wants_help=yes ;; esac
    done
    [ "${1:-}" != help ] || { wants_help=yes; shift; }
    [ "$*" != --version ] || set -- version --client
    find_command "$@"
    if [ "$command_at" -eq 0 ]; then
        [ -z "$wants_help" ] || { usage; exit 0; }
        usage >&2
        fail "no command was given" 2
    fi
    choose_command "${!command_at}"
    set -- "${@:1:command_at-1}" "${@:command_at+1}"
    [ "${1:-}" != help ] || wants_help=yes
    [ -z "$wants_help" ] || { "${command//-/_}_help"; exit 0; }
    parse_flags "$@"
    # Only a command that defines NAME_operands, for completion, takes any.
    [ ${#operands[@]} -eq 0 ] || declare -F "${command//-/_}_operands" >/dev/null || reject_operand "${operands[0]}"
}

# The command line that the user typed, for a message that says how to resume.
same_command() {
    local word previous='' line='kubectl usher'
    for word in ${typed_words[@]+"${typed_words[@]}"}; do
        case $previous/$word in --token/*) word=TOKEN ;; */--token=*) word=--token=TOKEN ;; esac
        line="$line $(shell_words "$word")"
        previous=$word
    done
    printf %s "$line"
}
