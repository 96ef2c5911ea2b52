package injecttest

import (
	"context"
	"maps"
	"slices"

	"etcd-usher/plugin/internal/inject/library"
	"etcd-usher/plugin/internal/inject/manifest"
)

// parts has the shape of the library's output, and only those fields that `inject` reads or replaces.
const parts = `
nativeSidecar:
  - name: usher
    args: [sidecar]
    securityContext: {runAsNonRoot: true, readOnlyRootFilesystem: true}
    volumeMounts: [{name: usher, mountPath: /run/etcd-usher}, {name: data, mountPath: /unset}]
volumes: [{name: usher, emptyDir: {}}, {name: usher-token, projected: {defaultMode: 288}}]
launcher: [/run/etcd-usher/etcd-usher-exec, --]
launcherEnv: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
launcherVolumeMounts: [{name: usher, mountPath: /run/etcd-usher}]
lifecycle: {preStop: {exec: {command: [leave]}}}
setRecord: {apiVersion: v1, kind: ConfigMap, metadata: {annotations: {helm.sh/resource-policy: keep}}}
role: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role}
roleBinding: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding}
serviceAccount: {apiVersion: v1, kind: ServiceAccount}
settings: {leaveTimeoutSeconds: 280}
`

// Library is a library.Renderer that needs no Helm. The tests in tests/charts use the real library.
type Library struct{}

// Render implements library.Renderer.
func (Library) Render(_ context.Context, requests []library.Request) ([]library.Parts, error) {
	all := make([]library.Parts, len(requests))
	for i, request := range requests {
		all[i] = Parts(request)
	}
	return all, nil
}

// Parts is what Library renders for one request.
func Parts(request library.Request) library.Parts {
	values := Parse[manifest.Object](parts)
	sidecar := Field(values, "nativeSidecar", 0).(manifest.Object)
	push(sidecar, "env", Field(values, "launcherEnv", 0))
	variables := variablesOf(request)
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if variables[name] != "" {
			push(sidecar, "env", manifest.Object{"name": "USHER_" + name, "value": variables[name]})
		}
	}
	var rendered library.Parts
	if err := manifest.Decode(values, &rendered); err != nil {
		panic(err)
	}
	return rendered
}

func variablesOf(request library.Request) map[string]string {
	agent := request.Agent
	variables := map[string]string{
		"PEER_URL": agent.PeerURL, "ENDPOINTS": agent.Endpoints, "DATA_DIR": agent.DataDir, "WAL_DIR": agent.WALDir,
		"CACERT": agent.CACert, "CERT": agent.Cert, "USER": agent.User,
		"BOOTSTRAP": "record", "SET_RECORD": "configmap:" + request.StatefulSet + "-usher",
	}
	if agent.EnableAuth {
		variables["ENABLE_AUTH"] = "true"
	}
	return variables
}
