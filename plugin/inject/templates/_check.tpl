{{/* Sets `check`, which plugin/src/inject_check.sh reads: the parts of a helper pod with the agent's image, user, settings and
credentials, and what `preflight` needs to take the part of each pod. The pod has none of the members' volumes or
DNS names, and uses nothing that `inject` adds. */}}

{{ define "inject.checkPod" }}
  {{ $container := pick .sidecar "image" "imagePullPolicy" "securityContext" "resources" }}
  {{ $spec := pick .pod "serviceAccountName" "securityContext" "dnsPolicy" "dnsConfig" "hostAliases" "imagePullSecrets" "nodeSelector" "tolerations" }}
  {{ $spec = merge $spec (pick (.document.object.spec.template.metadata | default dict) "labels" "annotations") }}
  {{ include "inject.checkVariables" (list . $container) }}
  {{ include "inject.checkVolumes" (list . $spec $container) }}

  {{ $flags := list }}
  {{ range $flag := list "cert-file" "key-file" "trusted-ca-file" "peer-cert-file" "peer-key-file" "peer-trusted-ca-file" }}
    {{ with get $.settings (print "ETCD_" (upper $flag | replace "-" "_")) }}{{ $flags = append $flags (printf "--%s=%s" $flag .) }}{{ end }}
  {{ end }}
  {{ $claims := list }}
  {{ range .agentVolumes }}{{ with .persistentVolumeClaim }}{{ $claims = append $claims .claimName }}{{ end }}{{ end }}
  {{ $statefulSet := .document.object.spec }}
  {{ $_ := set . "check" (dict
      "name" .name "namespace" .document.namespace "container" .etcd.name "hasReplicas" (not (kindIs "invalid" $statefulSet.replicas))
      "replicas" (int $statefulSet.replicas) "start" (int ($statefulSet.ordinals).start)
      "member" .agent.name "peerUrl" .agent.peerUrl "clientUrl" .ownClientUrl "etcdFlags" (join " " $flags)
      "dataDir" .agent.dataDir
      "claims" (join " " $claims) "location" (get .agentEnv "USHER_SNAPSHOT_TO")
      "hasOnlyCertificate" (and (hasKey .agentEnv "USHER_CERT") (not .agentEnv.USHER_USER))
      "warnings" (.warnings | default list) "losesData" (.losesData | default false)
      "enablesAuth" (eq (toString .agentEnv.USHER_ENABLE_AUTH) "true")
      "parts" (include "inject.helperParts" (list $spec $container) | b64enc)) }}
{{ end }}

{{/* (list SPEC CONTAINER): prints the lines from which plugin/src/helper_pod.sh builds the pod. */}}
{{- define "inject.helperParts" }}
  {{- range $prefix, $fields := dict "" (omit (first .) "volumes") "usher." (last .) }}
    {{- range $name, $value := $fields }}
      {{- if $value }}{{ printf "%s%s %s\n" $prefix $name (ternary $value (toJson $value) (kindIs "string" $value)) }}{{ end }}
    {{- end }}
  {{- end }}
  {{- range (first .).volumes }}{{ printf "volume %s %s\n" .name (toJson .) }}{{ end }}
{{- end }}

{{/* (list SET CONTAINER) */}}
{{ define "inject.checkVariables" }}
  {{ $set := first . }}
  {{ $start := int ($set.document.object.spec.ordinals).start }}
  {{ $own := dict "POD_NAME" (printf "%s-%d" $set.name $start) "POD_INDEX" (toString $start) "USHER_DATA_DIR" "/run/etcd-data" }}
  {{ range $set.sidecar.env }}
    {{ if hasKey $own .name }}
      {{ include "inject.push" (list (last $) "env" (dict "name" .name "value" (get $own .name))) }}
    {{ else if not (has .name (list "USHER_SET_RECORD" "USHER_BOOTSTRAP" "USHER_LEAVE" "USHER_WAL_DIR" "USHER_RESTORE_FROM" "USHER_LOG_LEVEL")) }}
      {{ include "inject.push" (list (last $) "env" .) }}
    {{ end }}
  {{ end }}
  {{ include "inject.push" (list (last .) "env" (dict "name" "USHER_LEAVE" "value" "never")) }}
  {{/* Otherwise each command warns that this pod has no token. */}}
  {{ include "inject.push" (list (last .) "env" (dict "name" "USHER_LOG_LEVEL" "value" "error")) }}
{{ end }}

{{/* (list SET SPEC CONTAINER): also mounts etcd's peer certificate, which the agent's own container never has. */}}
{{ define "inject.checkVolumes" }}
  {{ $set := first . }}
  {{ $data := list (($set.mountOf).ETCD_DATA_DIR).name (($set.mountOf).ETCD_WAL_DIR).name }}
  {{ $mounts := list (dict "name" "usher" "mountPath" "/run/etcd-usher") (dict "name" "usher-data" "mountPath" "/run/etcd-data") }}
  {{ $volumes := list (dict "name" "usher" "emptyDir" dict) (dict "name" "usher-data" "emptyDir" dict) }}
  {{ range $volume := concat ($set.pod.volumes | default list) ($set.agentVolumes | default list) }}
    {{ if and (or .secret .projected .configMap .csi .hostPath) (not (has .name $data)) }}
      {{ range concat ($set.etcd.volumeMounts | default list) ($set.agentMounts | default list) | uniq }}
        {{ if and (eq .name $volume.name) (not .subPathExpr) }}
          {{ $mounts = append $mounts . }}
          {{ $volumes = append $volumes $volume | uniq }}
        {{ end }}
      {{ end }}
    {{ end }}
  {{ end }}
  {{ $_ := set (index . 1) "volumes" $volumes }}
  {{ $_ = set (last .) "volumeMounts" $mounts }}
{{ end }}
