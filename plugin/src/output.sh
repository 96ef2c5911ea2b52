# Messages, errors and prompts.
program='kubectl usher'

say() { printf '%s\n' "$*"; }
warn() { printf '%s: %s\n' "$program" "$*" >&2; }

# Exit codes: 1 = failed, 2 = wrong usage, 3 = refused, 130 = interrupted.
fail() { # MESSAGE [EXIT-CODE]
    last_error=$1
    [ -z "$error_file" ] || printf %s "$1" >"$error_file"
    warn "$1"
    exit "${2:-1}"
}

# Removes control characters from text that comes from pods or the API. Unlike tr, it passes each line on at once.
plain() {
    local line
    while IFS= read -r line || [ -n "$line" ]; do
        case $line in *[[:cntrl:]]*) line=$(LC_ALL=C tr -d '\001-\010\013-\037\177' <<<"$line") ;; esac
        printf '%s\n' "$line"
    done
}

# Prints the words so that a shell reads them back unchanged.
shell_words() {
    local word line='' quote="'\\''"
    for word in "$@"; do
        case $word in '' | *[!A-Za-z0-9_@%+=:,./-]*) word=\'${word//\'/$quote}\' ;; esac
        line="$line${line:+ }$word"
    done
    printf %s "$line"
}

# Asks "QUESTION [y/N]". True for y or yes; false for any other answer, and at the end of the input.
ask_yes_no() { # QUESTION
    local reply='' resume=$activity
    progress ''
    printf '%s [y/N] ' "$1" >&2
    read -r reply || echo >&2
    progress "$resume"
    case $reply in [yY] | [yY][eE][sS]) return 0 ;; esac
    return 1
}

# Returns if the user agrees or has passed --yes, and exits otherwise.
confirm() { # QUESTION
    [ -z "$yes" ] || return 0
    [ -t 0 ] || fail "cannot ask for confirmation without a terminal: add --yes. Nothing was changed." 2
    ask_yes_no "$1" || fail "not confirmed. Nothing was changed."
}
