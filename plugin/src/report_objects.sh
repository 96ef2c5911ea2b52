# The filters of `report` for Kubernetes objects. Each is an allow-list: a field that is not named here does not reach the archive.

# Every part passes through this filter last. It removes the user, the password and the query of URLs, and age private keys.
without_credentials() {
    LC_ALL=C awk '{
        gsub(/@sha256:/, " @sha256:") # the digest of an image is not a host
        gsub(/:\/\/[^ "]*@/, "://[withheld] @")
        gsub(/[^ "=,]+:[^ "]*@/, "[withheld]@")
        gsub(/\] @/, "]@"); gsub(/ @sha256:/, "@sha256:")
        gsub(/\?[^ "\\]*=[^ "\\]*/, "?[withheld]")
        gsub(/AGE-SECRET-KEY-1[0-9A-Z]+/, "[withheld]")
        print
    }'
}

complete_json() { read_json lines | grep .; }

# Prints the fields of an object as read_json does. That function is slow on indentation.
object_fields() { sed 's/^ *//' | read_json object; }

allowed_fields() { # PATTERN of the paths
    object_fields | allowed="^($1)\$" LC_ALL=C awk -F'\t' '$1 ~ ENVIRON["allowed"] && $1 !~ /#$/ { print $1 ": " $2 }'
}

allowed_record_fields() {
    local data='claim|cluster-id|empty|endpoints|forgotten|left|marked|moved-away|others|owner|permit|replaced|restore|slots|snapshot|users'
    allowed_fields "metadata[.](name|uid|creationTimestamp)|data[.]($data)"
}

allowed_claim_fields() {
    allowed_fields 'metadata[.](name|creationTimestamp|deletionTimestamp)|spec[.](storageClassName|volumeName)|status[.](phase|capacity[.]storage)'
}

# The settings of the agent and of etcd whose values are kept, as flags and as USHER_* or ETCD_* variables.
allowed_settings() {
    cat <<'TEXT'
name data-dir wal-dir plan-dir log-level log-format logger with-init listen endpoints remote-endpoints local-endpoint peer-url client-url
bootstrap set-record expect-cluster-id etcd-version leave leave-timeout rejoin stale-data lost-data unreadable-data keep-archives min-voters
ghost-after orphan-after janitor-after promote-orphans promote-samples restart-hung-after leader-disk leader-preference leader-side
enable-auth cacert cert tls-server-name defrag-at shrink-at restore-from restore-bump s3-endpoint s3-region s3-addressing s3-identity
snapshot-at snapshot-changes snapshot-compress snapshot-every snapshot-keep snapshot-keep-for snapshot-to
listen-peer-urls listen-client-urls listen-metrics-urls advertise-client-urls initial-advertise-peer-urls initial-cluster initial-cluster-state
heartbeat-interval election-timeout snapshot-count quota-backend-bytes max-request-bytes max-learners auto-compaction-mode
auto-compaction-retention feature-gates strict-reconfig-check force-new-cluster pre-vote auto-tls peer-auto-tls client-cert-auth
peer-client-cert-auth cert-file peer-cert-file trusted-ca-file peer-trusted-ca-file peer-cert-allowed-cn peer-cert-allowed-hostname
TEXT
}

# The paths of a StatefulSet or a pod that are kept, one pattern on each line, with N for an index. Annotations can hold a copy of the
# whole object, and the message of a terminated container can be the end of its log, so neither is here.
allowed_workload_paths() {
    cat <<'TEXT'
metadata.(name|namespace|uid|generation|creationTimestamp|deletionTimestamp|deletionGracePeriodSeconds|ownerReferences.N.(kind|name|uid))
metadata.labels.(controller-revision-hash|helm%.sh/chart|app%.kubernetes%.io/(name|version|managed-by))
metadata.annotations.etcd-usher%.io/(members|replica-count|agent-level)
spec.(replicas|serviceName|podManagementPolicy|minReadySeconds|ordinals.start|updateStrategy.(type|rollingUpdate.(partition|maxUnavailable)))
spec.persistentVolumeClaimRetentionPolicy.(whenDeleted|whenScaled)
spec.volumeClaimTemplates.N.(metadata.name|spec.storageClassName|spec.resources.requests.storage)
spec.(nodeName|hostNetwork|dnsPolicy|serviceAccountName|priorityClassName|terminationGracePeriodSeconds|securityContext.(runAsUser|fsGroup))
spec.volumes.N.(name|persistentVolumeClaim.claimName|secret.secretName|configMap.name|emptyDir.(medium|sizeLimit)|hostPath.path)
spec.(initContainers|containers).N.(name|image|restartPolicy|resources.(limits|requests).(cpu|memory))
spec.(initContainers|containers).N.(volumeMounts.N.(name|mountPath)|ports.N.containerPort)
spec.(initContainers|containers).N.env.N.(name|valueFrom.(fieldRef.fieldPath|(secret|configMap)KeyRef.name))
spec.(initContainers|containers).N.envFrom.N.(secret|configMap)Ref.name
spec.(initContainers|containers).N.(startup|liveness|readiness)Probe.(httpGet.port|periodSeconds|timeoutSeconds|failureThreshold)
status.(phase|reason|podIP|hostIP|startTime|observedGeneration|replicas|(ready|current|updated|available)Replicas|(current|update)Revision)
status.conditions.N.(type|status|reason|lastTransitionTime)
status.(initContainerStatuses|containerStatuses).N.(name|imageID|ready|started|restartCount)
status.(initContainerStatuses|containerStatuses).N.(state|lastState).(waiting|running|terminated).(reason|exitCode|signal|startedAt|finishedAt)
TEXT
}

allowed_workload_fields() {
    local paths settings
    paths=$(allowed_workload_paths | sed 's/\.N\./.[0-9]+./g; s/\./[.]/g' | paste -sd'|' -) settings=$(allowed_settings | paste -sd' ' -)
    object_fields | paths="^($paths)\$" settings=" $settings " LC_ALL=C awk -F'\t' '
        function setting(name, value) { return index(ENVIRON["settings"], " " name " ") && value !~ / / ? value : "[withheld]" }
        function variable(name, value) {
            if (!sub(/^(USHER|ETCD)_/, "", name)) return "[withheld]"
            gsub(/_/, "-", name)
            return setting(tolower(name), value)
        }
        function argument(word) {
            if (word ~ /^(--|sidecar|init|install|(\/[a-z\/-]*)?etcd(-usher(-exec)?)?)$/) return word
            if (match(word, /^--[a-z0-9-]+=/)) return substr(word, 1, RLENGTH) setting(substr(word, 3, RLENGTH - 3), substr(word, RLENGTH + 1))
            return word ~ /^--/ ? setting(substr(word, 3), word) : "[withheld]"
        }
        { path[NR] = $1; json[$1] = $2 }
        END {
            for (n = 1; n <= NR; n++) {
                at = in_pod = path[n]; value = json[at]
                sub(/^spec\.template\./, "", in_pod)
                is_container = in_pod ~ /^spec\.(initContainers|containers)\./
                if (is_container && in_pod ~ /\.env\.[0-9]+\.value$/) value = variable(json[substr(at, 1, length(at) - 5) "name"], value)
                else if (is_container && in_pod ~ /^spec\.[A-Za-z]+\.[0-9]+\.(command|args)\.[0-9]+$/) value = argument(value)
                else if (in_pod !~ ENVIRON["paths"]) continue
                gsub(/%\./, ".", at)
                print at ": " value
            }
        }'
}

# The events of the StatefulSet `to_set`, its pods and its claims. The message of a failed hook, probe or mount can quote a command line
# or its output, so only the start of an unknown message is kept.
allowed_events() {
    object_fields | set_name=$to_set LC_ALL=C awk -F'\t' '
        function is_ours(kind, name,   set) {
            set = ENVIRON["set_name"]
            if (kind == "StatefulSet") return name == set
            if (!sub(/-[0-9]+$/, "", name)) return 0
            return kind == "Pod" ? name == set : kind == "PersistentVolumeClaim" && substr(name, length(name) - length(set)) == "-" set
        }
        function start_of(text) { return match(text, /[^A-Za-z0-9 .,-]/) ? substr(text, 1, RSTART - 1) " [withheld]" : text }
        # Why the controller cannot create a pod or a claim. A webhook, a policy or a validation error can quote the values of the pod.
        function rejection(text,   kept) {
            if (!match(text, /^[A-Za-z0-9 .-]+ failed error: ([A-Za-z]+ "[a-z0-9.-]+" is (forbidden|invalid): |Internal error occurred: )?/)) return start_of(text)
            kept = substr(text, 1, RLENGTH); text = substr(text, RLENGTH + 1)
            if (text ~ /^((exceeded|failed) quota: |violates PodSecurity |error looking up service account )/) return kept text
            if (match(text, /^(admission webhook "[a-z0-9.-]+" denied the request|failed calling webhook "[a-z0-9.-]+"|ValidatingAdmissionPolicy \047[a-z0-9.-]+\047)/))
                return kept substr(text, 1, RLENGTH) " [withheld]"
            return kept start_of(text)
        }
        function allowed(source, reason, text) {
            if (source == "etcd-usher") return text
            if (reason ~ /^(Scheduled|FailedScheduling|Pulling|Pulled|Created|Started|Killing|BackOff|SuccessfulCreate|SuccessfulDelete)$/) return text
            if (text ~ /^[A-Za-z]+ probe failed: HTTP probe failed with statuscode: [0-9]+$/) return text
            if (text ~ /^(Error|MountVolume.SetUp failed for volume "[a-z0-9-]+" ): (secret|configmap) "[a-z0-9.-]+" not found$/) return text
            return reason ~ /^Failed(Create|Update|Delete)$/ ? rejection(text) : start_of(text)
        }
        { json[$1] = $2 }
        END {
            for (n = 0; n < json["items.#"] + 0; n++) {
                at = "items." n "."; kind = json[at "involvedObject.kind"]; name = json[at "involvedObject.name"]; reason = json[at "reason"]
                if (!is_ours(kind, name)) continue
                time = json[at "lastTimestamp"] != "" ? json[at "lastTimestamp"] : json[at "eventTime"]
                count = json[at "count"] + 0 > 1 ? " (" json[at "count"] " times)" : ""
                print time "  " json[at "type"] "  " kind "/" name "  " reason count ": " allowed(json[at "source.component"], reason, json[at "message"])
            }
        }' | sort
}
