# The Secrets that the target of `kubectl usher values` needs. The plugin never reads them: it prints commands that pipe them across.
generated='' # the arguments of `etcd-usher secrets` in the source's CronJob, if charts/etcd generates Secrets for it

read_generated_secrets() {
    [ -n "$is_chart" ] || return 0
    generated=$(kubectl_source get cronjob "$set-secrets" --ignore-not-found \
        -o 'jsonpath={range .spec.jobTemplate.spec.template.spec.containers[0].args[*]}{@}{"\n"}{end}' 2>/dev/null) ||
        lacks "tls.generate: cannot read the CronJob $set-secrets, so it is unknown whether the source's certificates are generated. Run this again with permission to get cronjobs"
}
generated_setting() { sed -n "s/^--$1=//p" <<<"$generated"; }

# Prints the start of a kubectl command line. `--to` is optional, so the target's context may be a placeholder.
printed_source_kubectl() { printf 'kubectl%s %s' "$(printed_kubectl_flags)" "$(shell_words --context "$from" -n "$space")"; }
printed_target_kubectl() { printf 'kubectl%s %s' "$(printed_kubectl_flags)" "$(shell_words --context "${to:-TARGET_CONTEXT}" -n "${to_space:-$space}")"; }

# `create`, because `apply` would overwrite an existing Secret, and repeat the data in an annotation.
copy_secret_command() { # SOURCE-NAME TARGET-NAME
    local end='{"\n"}' template
    template="jsonpath=apiVersion: v1${end}kind: Secret${end}metadata:$end  name: $2${end}type: {.type}${end}data: {.data}"
    say "$(printed_source_kubectl) $(shell_words get secret "$1" -o "$template") | $(printed_target_kubectl) create -f -"
}

# The target's Job keeps a Secret that exists. After the loss of the namespace, it generates a new one.
copy_generated_secrets() {
    copy_generated ca-secret ca "CA. Otherwise the target generates its own, which the source does not trust"
    copy_generated password-secret auth password
    copy_generated jwt-secret jwt "JWT key"
    copy_generated users users "passwords of the application users. Otherwise the target generates others, which etcd does not accept"
}
copy_generated() { # SETTING SUFFIX TEXT
    [ -z "$(generated_setting "$1")" ] || to_run "before you install the target, copy the source's $3" "$(copy_secret_command "$set-$2" "$new-$2")"
}

tls_values() { # client|peer PREFIX server|peer
    local file secret asks name=''
    file=$(setting "${2}cert-file")
    [ "$(setting "${2}auto-tls")" != true ] ||
        { lacks "tls.$1: the source uses self-signed certificates (--${2}auto-tls), which the target cannot verify. Give it certificates from a CA first"; return; }
    [ -n "$file" ] || return 0
    secret=$(secret_of "$file") asks=$(setting "${2}client-cert-auth")
    if [ -n "$secret" ] && [ "$secret" = "$(generated_setting "$3-secret")" ]; then
        [ "$1" != peer ] || name=$(setting peer-cert-allowed-cn)
        say "  $1: {enabled: true, clientCertAuth: ${asks:-false}${name:+, allowedCn: $name}}"
        return
    fi
    [ -n "$secret" ] || lacks "tls.$1.existingSecret: the source's $file is not mounted from a Secret. Create one with tls.crt, tls.key and ca.crt"
    say "  $1: {enabled: true, existingSecret: ${secret:-MAKE-ONE}, clientCertAuth: ${asks:-false}}"
}

file_names() { # the chart uses the same file names for client and peer TLS
    local key flag name
    for key in certFile:tls.crt:cert-file keyFile:tls.key:key-file caFile:ca.crt:trusted-ca-file; do
        flag=${key##*:} name=$(setting "$flag")
        [ -n "$name" ] || name=$(setting "peer-$flag")
        name=${name##*/} key=${key%:*}
        [ -z "$name" ] || [ "$name" = "${key#*:}" ] || say "  ${key%%:*}: $name"
    done
}

ca_bundle() {
    local secrets map keys kind=configMap
    [ -n "$is_chart" ] || return 0
    IFS='|' read -r _ secrets map keys <<<"$(value_part projected | grep -E '^(client|peer)-tls[|][^|]')"
    [ -n "$secrets" ] || return 0
    [ -n "$map" ] || kind=secret
    say "  caBundle: {$kind: ${map:-${secrets##* }}, key: ${keys##* }}   # the target's namespace needs this bundle too"
}

# The DNS names that clients use for the source, except those of its pods and those that the chart adds for the target.
client_hosts() {
    local host list=''
    while read -r host; do
        case $host in
            '' | localhost | 127.0.0.1 | ::1 | "$service" | "$service.$space" | "$service.$space".svc* | "*.$service.$space".svc*) continue ;;
            "$set.$space" | "$set.$space".svc*) [ "${to_space:-$space}" = "$space" ] || list="$list${list:+, }$(quoted "$set.$to_space${host#"$set.$space"}")" ;;
        esac
        list="$list${list:+, }$(quoted "$host")"
    done <<<"$(generated_setting hosts | tr , '\n')"
    say "$list"
}

certificates() {
    local values ca
    values=$(tls_values client '' server; tls_values peer peer- peer) ca=$(generated_setting ca-secret)
    [ -n "$values" ] || return 0
    case $values in *'existingSecret: '*)
        say "# Create these Secrets for the target, from a CA that the source trusts. The certificates need the names that clients use today,"
        say "# *.$new-headless.${to_space:-$space}.svc.cluster.local, and the other names in docs/security.md."
        ;;
    esac
    say "tls:"
    [ -z "$ca" ] || { say "  generate: true"; say "  extraHosts: [$(client_hosts)]"; }
    say "$values" | grep -v '^#'
    case $(generated_setting publish) in *'"caConfigMap"'*) say "  publishCa: true" ;; esac
    file_names
    ca_bundle
    say "$values" | grep '^#'
}

# Members with another key, or with simple tokens, would reject the source's tokens.
jwt_values() { # appends to the caller's `more`
    local secret=''
    [ -n "$is_chart" ] || return 0
    has_chart_jwt || { more="$more, jwt: {enabled: false}"; return 0; }
    if [ -z "$(generated_setting jwt-secret)" ]; then
        secret=$new-jwt
        to_run "before you install the target, copy the source's JWT key" "$(copy_secret_command "$(secret_of /etc/etcd/jwt/jwt.key)" "$secret")"
    fi
    more="$more, jwt: {enabled: true,${secret:+ existingSecret: $secret,} ttl: $(setting auth-token | sed 's/.*ttl=//')}"
}
has_chart_jwt() { [ -n "$is_chart" ] && [[ $(setting auth-token) == jwt,priv-key=/etc/etcd/jwt/jwt.key,sign-method=HS256,ttl=* ]]; }

password() {
    local secret key file users user=root more
    IFS='|' read -r secret key <<<"$(value_part password)"
    file=$(setting root-password-file)
    [ -n "$file" ] || IFS='|' read -r _ user file <<<"$(value_part usher)"
    [ -n "$secret" ] || [ -z "$file" ] || { secret=$(secret_of "$file"); key=${file##*/}; }
    if [ -z "$secret" ]; then
        [ -n "$file" ] || kubectl_source exec "$first" -c "$container" -- etcdctl auth status 2>&1 </dev/null | grep -q 'Status: true' || return 0
        lacks "auth: etcd requires a password, but the source's pods mount no Secret with it. Create one, and set auth.enabled, auth.user and auth.existingSecret"
        return
    fi
    more="existingSecret: $secret, existingSecretKey: $key"
    if [ "$secret" = "$(generated_setting password-secret)" ]; then
        more='generatePassword: true'
    elif ! shares_namespace; then
        say "# The target needs this Secret, with the user's current password. To copy it:"
        say "#   $(copy_secret_command "$secret" "$secret")"
    fi
    users=$(generated_setting users)
    [ "$(agent_setting ENABLE_AUTH)" != true ] || more="$more, autoEnable: true"
    jwt_values
    say "auth: {enabled: true, user: ${user:-root}, $more${users:+, users: $users}}"
}
