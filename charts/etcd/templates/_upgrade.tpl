{{- /* Refuses an upgrade that would stall or that Kubernetes forbids, and names the procedure. It compares the values with the running release, so
it finds nothing where `lookup` is empty (Argo CD, `helm template`). Each check takes (list $ STATEFULSET) and prints one line for each problem. */}}
{{- define "etcd.checkUpgrade" -}}
{{- with $live := and (ne (toString .Values.checkUpgrade) "false") (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcd.fullname" .)) }}
{{- $problems := list }}
{{- range list "etcd.otherChartProblems" "etcd.detachProblems" "etcd.tlsProblems" "etcd.authProblems" "etcd.caProblems" "etcd.trustProblems" "etcd.versionProblems" "etcd.volumeProblems" "etcd.agentProblems" "etcd.patchProblems" }}
{{- $problems = concat $problems (include . (list $ $live) | splitList "\n" | compact) }}
{{- end }}
{{- with $problems }}
{{- $bypass := "If this check is mistaken, for example because a webhook changes the StatefulSet, set checkUpgrade=false." }}
{{- with include "etcd.droppedSecurity" (list $ $live) }}
{{- $values := printf "If you forgot your values file, add it with -f. `helm -n %s get values %s` shows the running values." $.Release.Namespace $.Release.Name }}
{{- fail (printf "\n\nThese values disable %s, which the running cluster uses. Nothing was changed.\n%s\nIf you intend these values, they take more than one step:\n  - %s\n%s\n" . $bypass (join "\n  - " $problems) $values) }}
{{- end }}
{{- fail (printf "\n\nThe running cluster cannot take this upgrade in one step. Nothing was changed.\n%s\n  - %s\n" $bypass (join "\n  - " .)) }}
{{- end }}
{{- else }}
{{- if and .Release.IsUpgrade (ne (toString .Values.checkUpgrade) "false") }}{{ include "etcd.refuseRename" . }}{{ end }}
{{- end }}
{{- end }}

{{- /* What the running pods have and the values lack, as after a forgotten -f: TLS, authentication, both, or nothing. */}}
{{- define "etcd.droppedSecurity" -}}
{{- $root := first . }}
{{- $pod := (last .).spec.template.spec }}
{{- $dropped := list }}
{{- range $which := list "peer" "client" }}
{{- if and (not (get $root.Values.tls $which).enabled) (ne (include "etcd.tlsStage" (list $pod $which)) "0") }}{{ $dropped = list "TLS" }}{{ end }}
{{- end }}
{{- if and (not $root.Values.auth.enabled) (contains `"USHER_ENABLE_AUTH"` (toJson $pod)) }}{{ $dropped = append $dropped "authentication" }}{{ end }}
{{- join " and " $dropped }}
{{- end }}

{{- /* Under another name, the pods find neither their volumes nor the set record. A parent chart may have further instances, with other labels. */}}
{{- define "etcd.refuseRename" -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $annotations := .metadata.annotations | default dict }}
{{- $isOfRelease := and (hasKey $annotations "etcd-usher.io/replica-count") (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) }}
{{- $hasOurLabel := eq (dig "spec" "selector" "matchLabels" "app.kubernetes.io/name" "" .) (include "etcd.name" $) }}
{{- if and $isOfRelease (or $hasOurLabel (not (contains "/charts/" $.Template.BasePath))) }}
{{- fail (printf "\n\nThis upgrade would delete the StatefulSet %s, and start another cluster named %s. Nothing was changed.\nThis may be the values file of a migration's other site: compare it with `helm get values %s`. A migration's target needs a release name of its own.\nTo discard the running cluster, set checkUpgrade=false.\n" .metadata.name (include "etcd.fullname" $) $.Release.Name) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* As a subchart, Bitnami's chart gives its StatefulSet the same name, but keeps the data in another directory of the volume. */}}
{{- define "etcd.otherChartProblems" -}}
{{- if contains `"mountPath":"/bitnami/etcd","name":"data"` (toJson (last .).spec.template.spec.containers) }}
{{ printf "the StatefulSet %s is from the Bitnami chart, and this chart would not find its data. Migrate to a new release instead (docs/from-bitnami.md)" (last .).metadata.name }}
{{- end }}
{{- end }}

{{- /* Without `join`, the pods of a target that knows no cluster may bootstrap one. */}}
{{- define "etcd.detachProblems" -}}
{{- $root := first . }}
{{- if and (contains `"name":"migration-signal"` (toJson (last .).spec.template.spec.volumes)) (not $root.Values.join.endpoints) (not $root.Values.restore.from) }}
{{- if not (or (include "etcd.recorded" (list $root "cluster-id")) (include "etcd.readyPods" . | fromJson)) }}
no pod has joined the source yet, so without `join` they would start an empty cluster. Keep `join` until `kubectl usher migrate` is complete
{{- else if and $root.Values.networkPolicy.enabled (eq (include "etcd.recorded" (list $root "others")) "true") }}
the cluster still has members on the source, and without `join` the NetworkPolicy would no longer admit them. Keep `join` until `kubectl usher migrate` is complete
{{- end }}
{{- end }}
{{- end }}

{{- /* Pod name -> spec, as JSON. A pod that is not ready must not block the upgrade that repairs it. */}}
{{- define "etcd.readyPods" -}}
{{- $live := last . }}
{{- $found := dict }}
{{- range until (int $live.spec.replicas) }}
{{- $name := printf "%s-%d" $live.metadata.name (add . (dig "spec" "ordinals" "start" 0 $live)) }}
{{- $pod := lookup "v1" "Pod" $live.metadata.namespace $name | default dict }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $_ := set $found $name $pod.spec }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /* Takes (list POD-SPEC client|peer). 0: no TLS; 1: certificates, with keepPlaintext; 2: TLS only. Members can be one stage apart. */}}
{{- define "etcd.tlsStage" -}}
{{- $pod := toJson (first .) }}
{{- if contains (printf "\"--listen-%s-urls=https:" (last .)) $pod }}2
{{- else if contains (printf "\"name\":\"%s-tls\"" (last .)) $pod }}1
{{- else }}0{{ end }}
{{- end }}

{{- define "etcd.tlsProblems" -}}
{{- $root := first . }}
{{- $live := last . }}
{{- range $which := list "peer" "client" }}
{{- $tls := get $root.Values.tls $which }}
{{- $wanted := ternary (ternary 1 2 ($tls.keepPlaintext | default false)) 0 $tls.enabled }}
{{- $current := include "etcd.tlsStage" (list $live.spec.template.spec $which) | atoi }}
{{- if and (ne $wanted $current) (not (include "etcd.isAlone" (list $root $live))) }}
{{- $apart := list }}
{{- range $name, $pod := include "etcd.readyPods" (list $root $live) | fromJson }}
{{- if eq (include "etcd.tlsStage" (list $pod $which) | atoi) (sub 2 $wanted | int) }}{{ $apart = append $apart $name }}{{ end }}
{{- end }}
{{- if and $apart (ne $wanted 1) }}
{{ printf "%s %s TLS would cut the restarted pods off from %s. First upgrade with tls.%s.enabled=true and tls.%s.keepPlaintext=true, and wait for the rollout (docs/tls.md, \"Enable %s TLS\")" (ternary "enabling" "disabling" $tls.enabled) $which (join ", " $apart) $which $which $which }}
{{- else if and (eq $which "peer") (ne (eq $wanted 2) (eq $current 2)) (include "etcd.isPaused" (list $root $live)) }}
{{ "the cluster is scaled to 0, and its members would not find each other at new peer URLs. Scale it up first (docs/tls.md, \"Enable peer TLS\")" }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* An agent with auth.autoEnable keeps authentication enabled, so a restarted agent needs a password or a client certificate. */}}
{{- define "etcd.authProblems" -}}
{{- $root := first . }}
{{- if not (or (contains "USHER_PASSWORD_FILE" (include "etcd-usher.env" $root)) $root.Values.tls.client.clientCertAuth) }}
{{- if contains `"USHER_ENABLE_AUTH"` (include "etcd.readyPods" .) }}
{{ "etcd would still require a login, and the restarted agents would have no password. First upgrade with auth.enabled=true and auth.autoEnable=false, wait for the rollout, and run `etcdctl auth disable` (docs/tls.md, \"Roll back\")" }}
{{- end }}
{{- end }}
{{- end }}

{{- /* One key of the live set record. */}}
{{- define "etcd.recorded" -}}
{{- $root := first . }}
{{- dig "data" (last .) "" (lookup "v1" "ConfigMap" $root.Release.Namespace (include "etcd-usher.setRecordName" $root) | default dict) }}
{{- end }}

{{- /* True for the only member of a cluster, which has no peer to stay compatible with. */}}
{{- define "etcd.isAlone" -}}
{{- $root := first . }}
{{- if and (eq (int (last .).spec.replicas) 1) (eq (include "etcd.replicas" $root) "1") (not $root.Values.join.endpoints) }}
{{- if ne (include "etcd.recorded" (list $root "others")) "true" }}true{{ end }}
{{- end }}
{{- end }}

{{- /* True for a StatefulSet that is scaled to 0 and has had a cluster of its own. */}}
{{- define "etcd.isPaused" -}}
{{- $root := first . }}
{{- if and (not (int (last .).spec.replicas)) (not $root.Values.join.endpoints) }}
{{- if include "etcd.recorded" (list $root "cluster-id") }}true{{ end }}
{{- end }}
{{- end }}

{{- /* Takes (list $ SECRET KEY): the certificates in that key, without white space, separated by blanks. Empty if there are none. */}}
{{- define "etcd.certificatesIn" -}}
{{- $pem := dig "data" (last .) "" (lookup "v1" "Secret" (first .).Release.Namespace (index . 1) | default dict) | b64dec | nospace }}
{{- regexFindAll "-BEGINCERTIFICATE-+[^-]+" $pem -1 | join " " }}
{{- end }}

{{- /* Another Secret must keep a CA of the current one. The CA of a Secret that cert-manager has yet to create is unknown. */}}
{{- define "etcd.caProblems" -}}
{{- $root := first . }}
{{- $live := last . }}
{{- $generated := include "etcd.generatedCertificates" $root | fromYaml | values }}
{{- range $which := list "peer" "client" }}
{{- $name := tpl (include (printf "etcd.%sSecret" $which) $root) $root }}
{{- range $live.spec.template.spec.volumes }}
{{- $current := dig "secret" "secretName" $name . }}
{{- if and (eq .name (printf "%s-tls" $which)) (get $root.Values.tls $which).enabled (ne $current $name) }}
{{- $old := include "etcd.certificatesIn" (list $root $current $root.Values.tls.caFile) | splitList " " | compact }}
{{- $new := include "etcd.certificatesIn" (list $root $name $root.Values.tls.caFile) }}
{{- if has $name $generated }}
{{- $ca := printf "%s-ca" (include "etcd.fullname" $root) }}
{{- $new = include "etcd.certificatesIn" (list $root $ca "ca.crt") | default (include "etcd.certificatesIn" (list $root $ca "tls.crt")) | default "new" }}
{{- end }}
{{- $isShared := false }}
{{- range $old }}{{ $isShared = or $isShared (has . (splitList " " $new)) }}{{ end }}
{{- $isInUse := contains (printf "\"secretName\":%q" $current) (include "etcd.readyPods" (list $root $live)) }}
{{- if and $old $new (not $isShared) $isInUse (not (include "etcd.isAlone" (list $root $live))) }}
{{ printf "the Secrets %s and %s have no CA in common, so restarted pods and running pods would reject each other (docs/rotate-certificates.md, \"Rotate the CA\")" $current $name }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The version that a pod spec gives the agent, such as 3.5.37; empty if it names no patch release. */}}
{{- define "etcd.versionOfPod" -}}
{{- toJson . | regexFind "\"USHER_ETCD_VERSION\",\"value\":\"v?3[.][0-9]+[.][0-9]+" | regexFind "3[.].*" }}
{{- end }}

{{- /* The launcher's two version rules, which would otherwise block the first restarted pod. */}}
{{- define "etcd.versionProblems" -}}
{{- $root := first . }}
{{- $wanted := tpl (include "etcd-usher.settings" $root | fromYaml).etcdVersion $root | regexFind "^v?3[.][0-9]+[.][0-9]+" | trimPrefix "v" }}
{{- if and $wanted (ne $wanted (include "etcd.versionOfPod" (last .).spec.template.spec)) }}
{{- $minor := int (semver $wanted).Minor }}
{{- $behind := list }}
{{- range $name, $pod := include "etcd.readyPods" . | fromJson }}
{{- with include "etcd.versionOfPod" $pod }}
{{- if or (gt $minor (add1 (semver .).Minor | int)) (and (ge $minor 6) (semverCompare "<3.5.26" .)) }}
{{- $behind = append $behind (printf "%s (%s)" $name .) }}
{{- end }}
{{- end }}
{{- end }}
{{- with $behind }}
{{ printf "etcd %s cannot run beside %s. Upgrade one minor version at a time, from its newest patch release, and wait for each rollout (docs/upgrades.md, \"Upgrade etcd\")" $wanted (join ", " .) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* An older agent exits on a flag that it lacks, and ignores such a variable. `helm upgrade --reuse-values` keeps the old image. */}}
{{- define "etcd.agentProblems" -}}
{{- $root := first . }}
{{- $s := include "etcd-usher.settings" $root | fromYaml }}
{{- $level := include "etcd.agentLevel" $root | atoi }}
{{- $running := toJson (last .).spec.template.spec }}
{{- if include "etcd.certificateUsers" $root | fromJsonArray }}
{{- $running = print $running (lookup "batch/v1" "CronJob" $root.Release.Namespace (printf "%s-secrets" (include "etcd.fullname" $root)) | toJson) }}
{{- end }}
{{- $unknown := list }}
{{- /* Each row: the agent's level, the value, whether it is set, and what a pod or the CronJob has that already uses it. */}}
{{- range list
    (list 2 "snapshots.changes" (not (has $s.snapshotChanges (list "" "off"))) "USHER_SNAPSHOT_CHANGES")
    (list 2 "snapshots.compress" $s.snapshotCompress "USHER_SNAPSHOT_COMPRESS")
    (list 2 "snapshots.recipients" $s.snapshotRecipients "USHER_SNAPSHOT_RECIPIENTS")
    (list 2 "restore.resetRootPassword" $s.resetRootPassword "USHER_RESET_ROOT_PASSWORD")
    (list 2 "restore.decryptionKeySecret" $s.decryptionKeySecret "USHER_DECRYPTION_KEY")
    (list 2 "usher.leaderDisk" (eq $s.leaderDisk "fast") "USHER_LEADER_DISK")
    (list 2 "usher.installBy=hook" (include "etcd-usher.installsByHook" $root) "postStart")
    (list 2 "auth.users" (include "etcd.managesUsers" $root) "USHER_USERS_FILE")
    (list 2 "auth.jwt" (include "etcd.generatesJwtKey" $root) "jwt-key")
    (list 2 "tls.publishCa" $root.Values.tls.publishCa "USHER_USERS_FILE")
    (list 3 "usher.restartHungAfter" (include "etcd-usher.duration" $root.Values.usher.restartHungAfter) "USHER_RESTART_HUNG_AFTER")
    (list 3 "snapshots.at" (not (has $s.snapshotAt (list "" "off"))) "USHER_SNAPSHOT_AT")
    (list 3 "snapshots.keepFor" (not (has $s.snapshotKeepFor (list "" "off"))) "USHER_SNAPSHOT_KEEP_FOR")
    (list 4 "`certificate` in auth.users" (include "etcd.certificateUsers" $root | fromJsonArray) "--user-certificates") }}
{{- if and (lt $level (first .)) (index . 2) (not (contains (last .) $running)) }}{{ $unknown = append $unknown (index . 1) }}{{ end }}
{{- end }}
{{- with $unknown }}
{{ printf "the agent's image %s was installed with an older chart, and lacks %s. Give this chart's agent a new tag, and set usher.image.tag in the same upgrade (docs/upgrades.md, \"Upgrade etcd-usher and the chart\")" (include "etcd-usher.image" $root) (join ", " .) }}
{{- end }}
{{- end }}

{{- /* Helm 3 patches a list by one key of its entries, and silently ignores or misapplies a change to entries that share it. */}}
{{- define "etcd.patchProblems" -}}
{{- $root := first . }}
{{- $pod := (last .).spec.template.spec }}
{{- if hasPrefix "v3" $root.Capabilities.HelmVersion.Version }}
{{- range concat ($pod.initContainers | default list) $pod.containers }}
{{- if eq .name "usher" }}
{{- include "etcd.repeatedKeys" (list "usher.extraEnv" "name" "value" (include "etcd-usher.env" $root | fromYamlArray) .env) }}
{{- else if eq .name "etcd" }}
{{- include "etcd.repeatedKeys" (list "extraEnv" "name" "value" (include "etcd.containerEnv" $root | fromYaml).env .env) }}
{{- end }}
{{- end }}
{{- include "etcd.repeatedKeys" (list "hostAliases" "ip" "hostnames" $root.Values.hostAliases $pod.hostAliases) }}
{{- if not (include "etcd.running" $root | fromJson).repeatsNodeKey }}
{{- $constraints := include "etcd.topologyConstraints" $root | fromYamlArray }}
{{- include "etcd.repeatedKeys" (list "topologySpreadConstraints" "topologyKey" "whenUnsatisfiable" $constraints $pod.topologySpreadConstraints) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Takes (list NAME-OF-THE-VALUE KEY FIELD WANTED-LIST LIVE-LIST). Entries that share a KEY pass if the live ones agree with them in FIELD. */}}
{{- define "etcd.repeatedKeys" -}}
{{- $key := index . 1 }}
{{- $live := include "etcd.fieldsByKey" (list $key (index . 2) (index . 4)) | fromJson }}
{{- range $id, $fields := include "etcd.fieldsByKey" (list $key (index . 2) (index . 3)) | fromJson }}
{{- if and (gt (len $fields) 1) (not (deepEqual $fields (get $live $id))) }}
{{ printf "with %s, the pod has several entries with the %s %s, which Helm cannot patch. Set it only once, with the chart's own value if there is one (docs/kubernetes.md, \"Repeated list entries\")" (first $) $key $id }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Takes (list KEY FIELD LIST). Prints the different values of FIELD for each value of KEY, as JSON. */}}
{{- define "etcd.fieldsByKey" -}}
{{- $found := dict }}
{{- range $entry := last . }}
{{- $id := get $entry (first $) }}
{{- $_ := set $found $id (append (dig $id list $found) (get $entry (index $ 1)) | uniq) }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /* A quantity in bytes, because the API server rewrites 1024Mi as 1Gi. */}}
{{- define "etcd.bytes" -}}
{{- $units := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 }}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]*$" .)) | int64 }}
{{- end }}

{{- define "etcd.volumeProblems" -}}
{{- $persistence := (first .).Values.persistence }}
{{- $wal := include "etcd.wal" (first .) | fromYaml }}
{{- $hasWal := false }}
{{- range (last .).spec.volumeClaimTemplates }}
{{- if and $persistence.enabled (eq .metadata.name "data") }}
{{- include "etcd.claimProblems" (list "persistence" $persistence .) }}
{{- else if eq .metadata.name "wal" }}
{{- $hasWal = true }}
{{- if $wal }}{{ include "etcd.claimProblems" (list "persistence.wal" $wal .) }}{{ end }}
{{- end }}
{{- end }}
{{- if eq $hasWal (empty $wal) }}
{{ printf "persistence.wal.enabled is %t, the StatefulSet has %s WAL volume, and Kubernetes cannot add or remove one. Keep persistence.wal.enabled=%t, or migrate to a new release (docs/storage.md, \"Use a separate WAL volume\")" (not $hasWal) (ternary "a" "no" $hasWal) $hasWal }}
{{- end }}
{{- end }}

{{- /* Takes (list NAME-OF-THE-VALUES VALUES LIVE-CLAIM-TEMPLATE). */}}
{{- define "etcd.claimProblems" -}}
{{- $name := first . }}
{{- $wanted := index . 1 }}
{{- $live := (last .).spec }}
{{- $size := toString $live.resources.requests.storage }}
{{- $growth := sub (include "etcd.bytes" (include "etcd.quantity" $wanted.size)) (include "etcd.bytes" $size) }}
{{- if gt $growth 0 }}
{{ printf "%s.size is %s, the StatefulSet has %s, and Kubernetes cannot change that in place (docs/storage.md, \"Grow the volumes\")" $name $wanted.size $size }}
{{- else if lt $growth 0 }}
{{ printf "%s.size is %s, but the StatefulSet has %s, as after `kubectl usher grow`. Smaller volumes would need new members (docs/storage.md). To keep these, set %[1]s.size=%[3]s in your values" $name $wanted.size $size }}
{{- end }}
{{- $class := ternary ($live.storageClassName | default "-") "" (hasKey $live "storageClassName") }}
{{- if ne $class ($wanted.storageClass | default "") }}
{{ printf "%s.storageClass is %q, the StatefulSet has %q, and Kubernetes cannot change that in place (docs/storage.md, \"Change the storage class\")" $name ($wanted.storageClass | default "") $class }}
{{- end }}
{{- end }}
