package migrate

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
)

func TestWhereTheSnapshotGoesByDefault(t *testing.T) {
	recipients := corev1.EnvVar{Name: "USHER_SNAPSHOT_RECIPIENTS", ValueFrom: &corev1.EnvVarSource{}}
	to := func(location string) corev1.EnvVar { return corev1.EnvVar{Name: "USHER_SNAPSHOT_TO", Value: location} }
	with := func(variables ...corev1.EnvVar) *corev1.Container { return &corev1.Container{Env: variables} }
	onlyFlag := &corev1.Container{Env: []corev1.EnvVar{to("s3://b")}, Args: []string{"--snapshot-recipients=age1"}}
	local, remote := snapshotDestination{file: "etcd-before-the-move-20260203-040506.db"}, snapshotDestination{location: "s3://b"}
	for name, test := range map[string]struct {
		sidecar *corev1.Container
		imports bool
		want    snapshotDestination // empty for a refusal
	}{
		"no agent":                    {want: local},
		"unencrypted backups":         {sidecar: with(to("s3://b")), want: local},
		"encrypted backups":           {sidecar: with(recipients, to("s3://b")), want: remote},
		"imported recipients":         {sidecar: with(to("s3://b")), imports: true, want: remote},
		"no location":                 {sidecar: with(recipients)},
		"no location, with an import": {sidecar: with(), imports: true},
		"a location with a reference": {sidecar: with(recipients, to("s3://$(BUCKET)"))},
		"recipients only in a flag":   {sidecar: onlyFlag},
	} {
		got, err := defaultSnapshot(test.sidecar, test.imports, time.Date(2026, 2, 3, 4, 5, 6, 0, time.UTC))
		if got != test.want || (cli.CodeOf(err) == cli.Refused) != (test.want == snapshotDestination{}) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestWhichImportedKeysSetRecipients(t *testing.T) {
	for entry, want := range map[[2]string]bool{
		{"USHER_SNAPSHOT_RECIPIENTS", "age1"}: true,
		{"RECIPIENTS", "age1"}:                true,
		{"USHER_SNAPSHOT_RECIPIENTS", ""}:     false,
		{"AWS_REGION", "RECIPIENTS"}:          false,
	} {
		if got := setsRecipients(map[string]string{entry[0]: entry[1]}); got != want {
			t.Errorf("%q: got %v", entry, got)
		}
	}
}

func TestWhenARevisionOfTheTargetIsTooSmall(t *testing.T) {
	for name, test := range map[string]struct {
		target       *appsv1.StatefulSet
		replicaCount string
		want         string
	}{
		"not a release of the chart": {newSet("db", 0), "", ""},
		"a deferred start":           {newSet("db", 0), "3", "with 0 replicas"},
		"it waits at its full size":  {withSignal(newSet("db", 3)), "3", ""},
		"it waits with too few":      {withSignal(newSet("db", 3)), "1", "with 1 replicas"},
	} {
		test.target.Annotations["etcd-usher.io/replica-count"] = test.replicaCount
		if got := smallerRevisionWarning(test.target, 3); !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
