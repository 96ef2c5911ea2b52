# The part of `kubectl usher inject --check` for --env and --mount. A pod whose agent cannot start does not start etcd.
check_settings() {
    local text
    text=$(usher sidecar --with-init --check-settings --log-level=warn --log-format=text 2>&1)
    case $?/$text in
        0/) ;;
        0/*) report_check warn "$text" ;;
        2/*--check-settings*) report_check warn "not checked: the agent's variables. Its image is older than this plugin" ;;
        2/*) report_check stop "the agent would not start: $(grep -v '^command terminated' <<<"$text")" ;;
        *) report_check warn "not checked: the agent's variables: $text" ;;
    esac
}

# The temporary pod does not mount them, because a member on another node may have them attached.
check_claims() {
    local claim
    for claim in $(set_field claims); do
        kubectl_target get pvc "$claim" -o name >/dev/null || report_check stop "cannot find the claim $claim of --mount, without which no pod starts"
    done
}

# Clusters with the same peer URLs and token get the same ID at a static bootstrap. No agent can tell their backups apart.
check_location() { # ORDINAL
    local location listing
    location=$(for_pod location "$1")
    [[ -n $location && "$checked_items " != *" location "* ]] || return 0
    [ "$(of_usher 'env[?(@.name=="USHER_SNAPSHOT_TO")].value')" != "$(set_field location)" ] || return 0
    progress "listing $location"
    listing=$(within_seconds 60 usher snapshot "$location" --list --output=json 2>"$scratch/listing")
    case $(json_field "$listing" ok)/$(json_field "$listing" 'snapshots.#') in
        true/ | true/0) report_check ok "$location has no backups yet" ;;
        true/*) report_check stop "$location already has backups. A copy or an earlier installation can have this cluster's ID, and a restore would take its data." \
            "Use an empty location. If the backups are this cluster's own, pass --checked=location" ;;
        *) report_check warn "not checked: whether another cluster uses $location. $(head -n 1 "$scratch/listing")" ;;
    esac
}
