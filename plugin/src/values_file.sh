# `kubectl usher values --values FILE`: the target starts from the source's own values. plugin/migrate merges them.
values_files=()

add_values_files() { # FILE,...
    local files file
    IFS=, read -ra files <<<"$1"
    for file in ${files[@]+"${files[@]}"}; do
        [[ -f $file && -r $file && -s $file ]] || usage_error "the values file $file is missing, unreadable or empty. Do not redirect the output into it."
        values_files+=("--values=$file")
    done
}

# Fails if Helm has no such release, as under Argo CD. kubectl's flags could select another cluster than Helm does.
installed_values() {
    [[ -n $(value_part release) && ${#kubectl_flags[@]} -eq 0 ]] || return 1
    within_seconds 30 helm --kube-context "$from" -n "$space" get values "$(value_part release)" -o yaml 2>/dev/null
}

# The file may leave these to a default or to `auto`, which a new install would resolve differently.
running_values() {
    local name=${image%@*}
    target_identity
    case ${name##*/} in *:*) say "image: {tag: $(quoted "${name##*:}")}" ;; esac
    case " $(value_part domains) " in *' 101 '*) say "separateNodes: required" ;; *) say "separateNodes: preferred" ;; esac
    if has_chart_jwt; then say "auth: {jwt: {enabled: true}}"; else say "auth: {jwt: {enabled: false}}"; fi
    [ -z "$(generated_setting ca-secret)" ] || say "tls: {extraHosts: [$(client_hosts)]}"
}

migration_facts() {
    say "migration:"
    if shares_namespace; then
        say "  sharesNamespace: true"
    elif [ "$to" = "$from" ]; then
        say "  formerNamespace: $(quoted "$space")"
    fi
    old_name | sed 's/^/  /'
    say "  running:"
    running_values | sed 's/^/    /'
    say "  installed: |"
    installed_values | sed 's/^/    /' ||
        warn "not checked: whether $set runs with these values, because its Helm release cannot be read."
}

# `result_field` then reads the result.
merge_values_files() {
    [ -n "$is_chart" ] || fail "--values is for a release of charts/etcd, and $set is from another chart. Omit that flag." 3
    type -P "${HELM_BIN:-helm}" >/dev/null || fail "--values needs helm 3 or 4 on the PATH."
    make_scratch
    write_migrate_chart "$scratch/chart" || fail "cannot write to $scratch."
    migration_facts >"$scratch/facts"
    HELM_DEBUG=false KUBECONFIG=none helm template "$scratch/chart" ${values_files[@]+"${values_files[@]}"} --values=- <"$scratch/facts" >"$scratch/result" 2>"$scratch/helm" ||
        fail "cannot read the values. Helm says: $(grep -v '^$' "$scratch/helm" | tail -n 3 | cut -c-600 | plain)"
}

# The Secrets that both the values and the source's pods name, except the members' certificates.
own_secrets() {
    local name
    {
        value_part secrets
        kubectl_source get cronjob "${set:0:39}-restore-test" --ignore-not-found -o 'jsonpath={.spec.jobTemplate.spec.template.spec.volumes[*].secret.secretName}'
    } | tr -s ' ' '\n' | sort -u | while read -r name; do
        case $name in '' | "$(secret_of "$(setting cert-file)")" | "$(secret_of "$(setting peer-cert-file)")") continue ;; esac
        ! grep -qE "[:-] \"?$name\"?\$" <<<"$(result_field values)" || say "$name"
    done
}

values_from_files() {
    local name note
    shares_namespace || for name in $(own_secrets); do
        to_run "before you install the target, copy the Secret $name, or create it there" "$(copy_secret_command "$name" "$name")"
    done
    while read -r note; do
        [ -z "$note" ] || lacks "$note"
    done <<<"$(result_field notes | plain)"
    say "$(result_field values)"
}
