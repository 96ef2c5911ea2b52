# Every call of kubectl goes through this file, and gets the global flags that the user gave.
kubectl_flags=()

# The global flags of kubectl that are passed on, in the format of a --help.
kubectl_flags_help() {
    cat <<'TEXT'
  --kubeconfig FILE              the kubeconfig file
  --as NAME                      the user to impersonate
  --as-group NAME                a group to impersonate
  --as-uid UID                   the UID to impersonate
  --cache-dir FILE               the cache directory
  --certificate-authority FILE   the CA certificate of the API server
  --client-certificate FILE      the client certificate
  --client-key FILE              the client key
  --cluster NAME                 the kubeconfig cluster
  --disable-compression          do not request compressed responses
  --insecure-skip-tls-verify     do not verify the certificate of the API server
  --request-timeout DURATION     the time limit of one request
  -s, --server URL               the address of the API server
  --tls-server-name NAME         the name in the certificate of the API server
  --token TOKEN                  the bearer token
  --user NAME                    the kubeconfig user
TEXT
}

is_kubectl_flag() { case $(kubectl_flags_help) in *" $1 "*) return 0 ;; esac; return 1; }

# A kuberc can change the defaults of kubectl's flags, for example make `delete` interactive. Such preferences must not
# affect this script. Not `command kubectl`: in a background job of bash 3.2, that replaces the shell, which skips the rest of the job.
kubectl() { env KUBECTL_KUBERC=false KUBERC=off kubectl ${kubectl_flags[@]+"${kubectl_flags[@]}"} "$@" 7>&- 8>&- 9>&-; }

# The global flags for a command line that is printed, with a space before each. A token is never printed.
printed_kubectl_flags() {
    local flag
    for flag in ${kubectl_flags[@]+"${kubectl_flags[@]}"}; do
        case $flag in --token=*) flag=--token=TOKEN ;; esac
        printf ' %s' "$(shell_words "$flag")"
    done
}

# With two contexts, these would send the credentials of one cluster to the other, or make both sites the same.
refuse_single_cluster_flags() {
    local flag
    for flag in ${kubectl_flags[@]+"${kubectl_flags[@]}"}; do
        case ${flag%%=*} in
            --certificate-authority | --client-certificate | --client-key | --cluster | --server | --tls-server-name | --token | --user)
                fail "${flag%%=*} would apply to all contexts. Set it in the kubeconfig entry of the context that needs it" 2
                ;;
        esac
    done
}

# Prints the value of --context, or else kubectl's current context.
current_context() {
    [ -z "$context" ] || { say "$context"; return; }
    kubectl config current-context || fail "kubectl has no current context: select one with --context (see \`kubectl config get-contexts\`)" 2
}
