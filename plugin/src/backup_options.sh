# The flags of the commands that read a backup: the cluster, the moment in its history, and its private key.
moment='' # --to-revision=N or --to-time=TIME
from_cluster='' # --from-cluster=ID
key_file=''

moment_help() {
    cat <<'TEXT'
  --to-revision N              use the keys as they were at revision N
  --to-time TIME               use the keys as they were just before TIME, such as
                               2026-12-31T23:59:00Z; needs continuous backup
TEXT
}
from_cluster_help() { say '  --from-cluster ID            the cluster whose backups are read, if the location has several'; }
decryption_key_help() { say '  --decryption-key FILE        the age private key of an encrypted backup; - is standard input'; }

require_revision() { # FLAG VALUE
    [[ $2 =~ ^0*[1-9][0-9]*$ ]] || usage_error "$1 takes a revision in digits only, such as 4711."
}

# An empty value, as from an unset variable, must not select the newest change.
backup_option() { # FLAG VALUE
    case $1 in
        --to-revision | --to-time)
            [ -n "$2" ] || usage_error "$1 needs a value."
            [ "$1" = --to-time ] || require_revision "$@"
            [ -z "$moment" ] || [ "${moment%%=*}" = "$1" ] || usage_error "--to-revision and --to-time cannot be combined."
            moment=$1=$2
            ;;
        --from-cluster) from_cluster=$1=$2; [ -n "$2" ] || usage_error "$1 needs a value." ;;
        --decryption-key) key_file=$2; [ -n "$2" ] || usage_error "$1 needs a value." ;;
        *) target_flag "$@" ;;
    esac
}

# Reads the key once, because FILE may be a pipe. It stays in a variable that is neither exported nor traced. Only builtins see it, and
# never through a here-string, which bash may write to a temporary file.
read_decryption_key() {
    [ -n "$key_file" ] || return 0
    set +xa
    unset private_key
    private_key=''
    case $key_file in
        *AGE-SECRET-KEY-*) usage_error "--decryption-key takes the name of a file, not the key itself. Remove the key from your shell's history." ;;
        -) find_private_keys ;;
        *)
            { [ -r "$key_file" ] && [ ! -d "$key_file" ]; } || usage_error "--decryption-key: $key_file: no such file, or it cannot be read."
            find_private_keys <"$key_file"
            ;;
    esac
    [ -n "$private_key" ] || usage_error "--decryption-key: $key_file has no line that starts with AGE-SECRET-KEY-1. If a passphrase protects it, use --decryption-key <(age -d FILE)."
}

find_private_keys() {
    local line
    while read -r line || [ -n "$line" ]; do
        line=${line#$'\357\273\277'}
        case $line in AGE-SECRET-KEY-1*) ;; *) continue ;; esac
        private_key=$private_key${private_key:+ }${line%$'\r'}
    done
}

# With --decryption-key=-, the agent reads this line first. It has all keys of the file. A snapshot or the S3 credentials may follow it.
print_decryption_key() { [ -z "$key_file" ] || say "$private_key"; }
