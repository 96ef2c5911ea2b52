# `kubectl usher version`
plugin_version=0.3.0 client_only=''

version_help() {
    cat <<TEXT
usage: kubectl usher version [-n NAMESPACE] [FLAGS]

Prints the version of this plugin, and of etcd-usher in each pod.

examples:
  kubectl usher version --client
  kubectl usher version -n prod

flags:
  --client                     only print the version of the plugin

$(shared_help 'all that run etcd-usher')
TEXT
}

version_flag() { if [ "$1" = --client ]; then client_only=yes; else target_flag "$@"; fi; }

version_of_pod() { # POD
    local container line
    for container in usher usher-init; do
        line=$(within_seconds 10 kubectl_target exec "$1" -c "$container" -- etcd-usher version 2>/dev/null | plain)
        [ -z "$line" ] || { say "${line##* }"; return; }
    done
}

version_command() {
    local found name version rows='' unknown=''
    [ "$output" = json ] || say "kubectl usher: $plugin_version"
    [ -z "$client_only" ] || { result="{\"ok\":true,\"plugin\":\"$plugin_version\"}"; return; }
    result="{\"ok\":false,\"plugin\":\"$plugin_version\"}"
    to=$(current_context) || exit
    progress "reading the pods in $to"
    found=$(usher_pods) || fail "cannot list the pods in $(namespace_text)."
    found=$(awk -v set="${target_named:+$to_set}" 'set == "" || $1 == set { print $2 }' <<<"$found" | sort)
    [ -n "$found" ] || warn "no pod${target_named:+ of $to_set} in $(namespace_text) runs etcd-usher."
    for name in $found; do
        progress "asking $name"
        version=$(version_of_pod "$name")
        [ -n "$version" ] || unknown="$unknown $name"
        [ "$output" = json ] || say "$name: ${version:-unknown}"
        rows="$rows${rows:+,}{\"name\":\"$name\",\"version\":$(json_string "$version")}"
    done
    result="\"plugin\":\"$plugin_version\",\"pods\":[$rows]}"
    [ -z "$unknown" ] || { result="{\"ok\":false,$result"; fail "cannot run etcd-usher in:$unknown"; }
    result="{\"ok\":true,$result"
}
