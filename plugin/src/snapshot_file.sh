# Downloads snapshots, and checks them on this machine.
partial_file=''

remove_partial_file() { rm -f -- "$partial_file"; }

check_snapshot_file() { # FILE that is to be written, or nothing for one in the current directory
    case $1 in *://* | */) usage_error "$1 is not a file on this machine." ;; esac
    [ ! -e "$1" ] || [ -f "$1" ] || usage_error "$1 is not a regular file."
    [ -w "$(dirname -- "${1:-.}")" ] || usage_error "cannot write to the directory $(dirname -- "${1:-.}")."
}

sha256() {
    { command -v sha256sum >/dev/null && sha256sum; } || { command -v shasum >/dev/null && shasum -a 256; } || openssl dgst -sha256 -r
}

# `kubectl exec` can truncate a large file and still exit with 0. The last 32 bytes of an intact snapshot are the
# SHA-256 of the rest.
is_intact() { # FILE
    local bytes
    bytes=$(wc -c <"$1") && [ "$bytes" -gt 32 ] &&
        [ "$(head -c $((bytes - 32)) "$1" | sha256 | cut -c-64)" = "$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')" ]
}

# FILE appears only when it is complete; an existing file is kept until then. Returns the exit code for the plugin.
take_snapshot() { # FILE [MEMBER FLAG]
    local try
    partial_file=$1.part.$$
    at_exit remove_partial_file
    for try in 1 2 3; do
        usher snapshot - "${@:2}" 2>&1 >"$partial_file" </dev/null | agent_text
        agent_exit=${PIPESTATUS[0]}
        case $agent_exit in
            0) ! is_intact "$partial_file" || { mv -- "$partial_file" "$1"; return; } ;;
            2 | 3 | 4) return "$agent_exit" ;;
        esac
        say "The download is incomplete (attempt $try of 3)."
    done
    return 1
}
