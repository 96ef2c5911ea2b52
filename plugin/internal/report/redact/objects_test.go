package redact

import (
	"errors"
	"testing"
)

func TestWorkload(t *testing.T) {
	for _, row := range []struct{ name, object, want string }{
		{"order and types", `{"status":{"replicas":0},"spec":{"hostNetwork":false},"metadata":{"creationTimestamp":null}}`,
			"status.replicas: 0\nspec.hostNetwork: false\nmetadata.creationTimestamp: \n"},
		{"labels", `{"metadata":{"labels":{"token":"SECRET","helm.sh/chart":"etcd-1"}}}`, "metadata.labels.helm.sh/chart: etcd-1\n"},
		{"annotations", `{"metadata":{"annotations":{"kubectl.kubernetes.io/last-applied-configuration":"SECRET"}}}`, ""},
		{"a key that looks like a path", `{"metadata.name":"SECRET","metadata":{"labels":{"helm%":{"sh/chart":"SECRET"}}}}`, ""},
		{"control characters", `{"metadata":{"name":"a\nb\u001bc\u009bd"}}`, "metadata.name: a b c d\n"},
		{"variables in a pod template",
			`{"spec":{"template":{"spec":{"containers":[{"env":[{"value":"never","name":"USHER_LEAVE"},{"value":"SECRET"}]}]}}}}`,
			"spec.template.spec.containers.0.env.0.value: never\nspec.template.spec.containers.0.env.0.name: USHER_LEAVE\n" +
				"spec.template.spec.containers.0.env.1.value: [withheld]\n"},
		{"arguments", `{"spec":{"initContainers":[{"command":["etcd","SECRET"],"args":["--password=SECRET"]}]}}`,
			"spec.initContainers.0.command.0: etcd\nspec.initContainers.0.command.1: [withheld]\n" +
				"spec.initContainers.0.args.0: --password=[withheld]\n"},
		{"probes", `{"spec":{"containers":[{"livenessProbe":{"exec":{"command":["SECRET"]},"httpGet":{"path":"SECRET","port":80}}}]}}`,
			"spec.containers.0.livenessProbe.httpGet.port: 80\n"},
		{"hooks", `{"spec":{"containers":[{"lifecycle":{"preStop":{"exec":{"command":["SECRET"]}}}}]}}`, ""},
		{"volumes", `{"spec":{"volumes":[{"name":"a","csi":{"volumeAttributes":{"name":"SECRET"}}}]}}`, "spec.volumes.0.name: a\n"},
		{"termination message", `{"status":{"containerStatuses":[{"state":{"terminated":{"exitCode":137,"message":"SECRET"}}}]}}`,
			"status.containerStatuses.0.state.terminated.exitCode: 137\n"},
	} {
		t.Run(row.name, func(t *testing.T) { expect(t, Workload, row.object, row.want) })
	}
}

func TestAVariableWithTwoNamesIsRejected(t *testing.T) {
	text, err := Workload([]byte(`{"spec":{"containers":[{"env":[{"name":"PASSWORD","value":"SECRET","name":"ETCD_NAME"}]}]}}`))
	if text != "" || !errors.Is(err, ErrIncomplete) {
		t.Errorf("got %q, %v", text, err)
	}
}

func TestRecordAndClaim(t *testing.T) {
	const object = `{"metadata":{"name":"a","annotations":{"name":"SECRET"}},"data":{"cluster-id":"c1","note":"SECRET"},` +
		`"status":{"phase":"Lost","conditions":[{"message":"SECRET"}]}}`
	expect(t, Record, object, "metadata.name: a\ndata.cluster-id: c1\n")
	expect(t, Claim, object, "metadata.name: a\nstatus.phase: Lost\n")
}

func TestAllowedVariable(t *testing.T) {
	for _, row := range []struct{ name, value, want string }{
		{"ETCD_QUOTA_BACKEND_BYTES", "4096", "4096"},
		{"USHER_SNAPSHOT_TO", "s3://b/p", "s3://b/p"},
		{"ETCD_ROOT_PASSWORD", "SECRET", withheld},
		{"ETCD_INITIAL_CLUSTER_TOKEN", "SECRET", withheld},
		{"USHER_S3_CREDENTIALS", "SECRET", withheld},
		{"NAME", "SECRET", withheld},
		{"MY_ETCD_NAME", "SECRET", withheld},
		{"ETCD_NAME", "a --password=SECRET", withheld},
	} {
		if got := allowedVariable(row.name, row.value); got != row.want {
			t.Errorf("%s=%s: got %q, want %q", row.name, row.value, got, row.want)
		}
	}
}

func TestAllowedArgument(t *testing.T) {
	for word, want := range map[string]string{
		"/usr/local/bin/etcd-usher-exec": "/usr/local/bin/etcd-usher-exec",
		"sidecar":                        "sidecar",
		"--":                             "--",
		"--pre-vote":                     "--pre-vote",
		"--initial-cluster=a=http://a":   "--initial-cluster=a=http://a",
		"--initial-cluster-token=SECRET": "--initial-cluster-token=[withheld]",
		"--name=a --password=SECRET":     "--name=[withheld]",
		"--SECRET":                       withheld,
		"--SECRET=a":                     withheld,
		"etcd --password SECRET":         withheld,
		"name":                           withheld,
	} {
		if got := allowedArgument(word); got != want {
			t.Errorf("%q: got %q, want %q", word, got, want)
		}
	}
}
