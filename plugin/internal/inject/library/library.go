// Package library renders the library chart, which is the only definition of the agent's containers and objects.
package library

import (
	"context"

	"etcd-usher/plugin/internal/inject/manifest"
)

// Renderer renders the library once for each request, and returns the parts in the same order.
type Renderer interface {
	Render(ctx context.Context, requests []Request) ([]Parts, error)
}

// Request has the library's settings for one StatefulSet.
type Request struct {
	StatefulSet string // a valid name
	Agent       Agent
	// With these, the library adds flags that an older agent refuses. The caller supplies the variables' real values.
	EncryptsBackups, BacksUpChanges bool
}

// Agent has the agent's settings, in the syntax of a container's variables. An empty one is not set.
type Agent struct {
	Name, Token, EtcdVersion string
	PeerURL, ClientURL       string
	Endpoints, LocalEndpoint string
	DataDir, WALDir          string
	CACert, Cert, Key        string
	ServerName               string
	User, PasswordFile       string
	EnableAuth               bool
}

// Parts are the rendered templates, under the names that they have in the library. The caller owns them.
type Parts struct {
	Sidecars       []manifest.Container `json:"nativeSidecar"` // exactly one
	Volumes        []manifest.Volume    `json:"volumes"`
	Launcher       []string             `json:"launcher"`
	LauncherEnv    []manifest.Variable  `json:"launcherEnv"`
	LauncherMounts []manifest.Object    `json:"launcherVolumeMounts"`
	Lifecycle      manifest.Object      `json:"lifecycle"`
	SetRecord      manifest.Object      `json:"setRecord"`
	Role           manifest.Object      `json:"role"`
	RoleBinding    manifest.Object      `json:"roleBinding"`
	ServiceAccount manifest.Object      `json:"serviceAccount"`
	Settings       struct {
		LeaveTimeoutSeconds int `json:"leaveTimeoutSeconds"`
	} `json:"settings"`
}

// templateContext returns what the library's templates get as their root.
//
// The library evaluates its settings as templates. It therefore gets only references such as {{ .Agent.peerUrl }}, so
// that the values from the input stay text.
func (r Request) templateContext() manifest.Object {
	texts := manifest.Object{}
	refer := func(values map[string]string) manifest.Object {
		references := manifest.Object{}
		for name, value := range values {
			if value != "" {
				texts[name], references[name] = value, "{{ .Agent."+name+" }}"
			}
		}
		return references
	}
	agent := r.Agent
	settings := refer(map[string]string{
		"name": agent.Name, "token": agent.Token, "etcdVersion": agent.EtcdVersion,
		"peerUrl": agent.PeerURL, "clientUrl": agent.ClientURL, "endpoints": agent.Endpoints, "localEndpoint": agent.LocalEndpoint,
		"dataDir": agent.DataDir, "walDir": agent.WALDir, "user": agent.User, "passwordFile": agent.PasswordFile,
	})
	settings["endpoints"] = []any{settings["endpoints"]}
	settings["tls"] = refer(map[string]string{"cacert": agent.CACert, "cert": agent.Cert, "key": agent.Key, "serverName": agent.ServerName})
	settings["mode"], settings["installBy"] = "native", "hook"
	settings["statefulSet"], settings["enableAuth"] = r.StatefulSet, agent.EnableAuth

	// The caller replaces everything that is derived from these.
	const unset = "unset"
	settings["serviceAccount"], settings["dataMountPath"] = unset, "/"+unset
	if r.EncryptsBackups {
		settings["snapshotRecipients"] = []any{unset}
	}
	if r.BacksUpChanges {
		settings["snapshotChanges"] = "1s"
	}
	release := manifest.Object{"Name": unset, "Namespace": unset, "Service": unset}
	return manifest.Object{"Values": manifest.Object{"usher": settings}, "Agent": texts, "Release": release}
}
