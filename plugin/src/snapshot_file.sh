# Downloads snapshots, and checks them on this machine.
partial_file=''

remove_partial_file() { rm -f -- "$partial_file"; }

check_snapshot_file() { # FILE that is to be written, or nothing for one in the current directory
    case $1 in *://*) usage_error "$1 is not a file on this machine." ;; esac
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
take_snapshot() { # FILE [MEMBER FLAG]
    local try file=$1
    shift
    partial_file=$file.part
    at_exit remove_partial_file
    for try in 1 2 3; do
        usher snapshot - "$@" >"$file.part" && is_intact "$file.part" && mv "$file.part" "$file" && return
        [ "$try" = 3 ] || say "  the snapshot download is incomplete; retrying"
    done
    return 1
}
