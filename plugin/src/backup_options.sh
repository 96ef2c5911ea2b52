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

# Prints the S3 credentials that are in the Secret now. They may differ from those that a running pod got at its start.
current_s3_credentials() {
    local name secret key value variables
    variables=$(each_of_usher env '{.name} {.valueFrom.secretKeyRef.name} {.valueFrom.secretKeyRef.key}') || return 1
    while read -r name secret key; do
        case $name/$key in AWS_*/?*) ;; *) continue ;; esac
        value=$(kubectl_target get secret "$secret" -o "go-template={{with .data}}{{with index . \"$key\"}}{{base64decode .}}{{end}}{{end}}" 2>/dev/null </dev/null) || return 1
        say "$name = $value"
    done <<<"$variables"
}

# Sets `backup_flags` for a command that reads SOURCE, and gets print_backup_input on its standard input.
prepare_backup_input() { # SOURCE: a location or a local file
    s3_credentials=''
    case $1 in
        s3://*) s3_credentials=$(current_s3_credentials) || s3_credentials='' ;;
        file:*) ;;
        *) say "uploading $1 to $pod" ;;
    esac
    backup_flags=(${from_cluster:+"$from_cluster"} ${moment:+"$moment"} ${key_file:+--decryption-key=-} ${s3_credentials:+--s3-credentials=-})
}

# The agent reads one line with all private keys first. A snapshot or the S3 credentials may follow it.
print_backup_input() { # SOURCE
    [ -z "$key_file" ] || say "$private_key"
    case $1 in s3://*) say "$s3_credentials" ;; file:*) ;; *) cat -- "$1" ;; esac
}
agent_source() { if is_location "$1"; then say "$1"; else say -; fi; } # SOURCE
