# shellcheck shell=bash
# Completion for bash. All that it offers is read from the program's own --help when it is asked, so that the two never disagree.

# The values in a flag's help: "archive | refuse: what to do" lists two; "off | time after which" lists one, and describes the others.
_etcd_usher_values() {
    sed -E 's/(: | \().*//; / \| /!d; s/ \| /\n/g' | sed -E '/ /d; s/[A-Z]+$//'
}

_etcd_usher() {
    local program=$1 current=$2 flag=$3 help offered
    if [[ $COMP_CWORD -eq 1 ]]; then
        offered=$("$program" --help | sed -nE 's/^  ([a-z][a-z0-9-]+)  .*/\1/p')
    else
        help=$("$program" "${COMP_WORDS[1]}" --help 2>/dev/null)
        [[ $flag != = ]] || flag=${COMP_WORDS[COMP_CWORD - 2]} # --flag=word comes as three words
        if grep -qE -- "^  $flag [A-Z]" <<<"$help"; then
            offered=$(sed -nE "s/^  $flag [A-Z]+ +//p" <<<"$help" | _etcd_usher_values)
        elif [[ $current == -* ]] || grep -q '\[FLAGS\]$' <<<"$help"; then # else it takes words: members, or a file
            offered=$(sed -nE 's/^  (--[a-z0-9-]+).*/\1/p' <<<"$help")
        fi
    fi
    mapfile -t COMPREPLY < <(compgen -W "$offered" -- "$current")
    [[ ${COMPREPLY[*]} != *: ]] || compopt -o nospace # once:NAME
}
# Where nothing is offered, files are.
complete -o default -F _etcd_usher etcd-usher
