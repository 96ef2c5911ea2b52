package restore

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
)

func sidecarOf(set *appsv1.StatefulSet) *corev1.Container {
	return &set.Spec.Template.Spec.InitContainers[0]
}

func setVariable(set *appsv1.StatefulSet, name, value string) {
	sidecarOf(set).Env = append(sidecarOf(set).Env, corev1.EnvVar{Name: name, Value: value})
}

func TestCheckOldFacts(t *testing.T) {
	whenScaled := func(policy appsv1.PersistentVolumeClaimRetentionPolicyType) func(oldFacts) {
		return func(f oldFacts) {
			f.set.Spec.PersistentVolumeClaimRetentionPolicy = &appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy{WhenScaled: policy}
		}
	}
	partition := func(ordinal int32) func(oldFacts) {
		return func(f oldFacts) {
			f.set.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: &ordinal}
		}
	}
	for name, test := range map[string]struct {
		change  func(oldFacts)
		refusal string
	}{
		"retained claims":      {whenScaled("Retain"), ""},
		"deleted claims":       {whenScaled("Delete"), "would delete all volumes"},
		"partition 0":          {partition(0), ""},
		"partition 1":          {partition(1), "would keep its old settings"},
		"bootstrap by record":  {func(f oldFacts) { setVariable(f.set, "USHER_BOOTSTRAP", "record") }, ""},
		"no bootstrap":         {func(f oldFacts) { setVariable(f.set, "USHER_BOOTSTRAP", "never") }, "no pod may bootstrap"},
		"expected ID":          {func(f oldFacts) { setVariable(f.set, "USHER_EXPECT_CLUSTER_ID", "c1") }, "Remove USHER_EXPECT_CLUSTER_ID"},
		"migrated":             {func(f oldFacts) { f.record[movedAwayKey] = "true" }, "would create a second cluster"},
		"never bootstrapped":   {func(f oldFacts) { clear(f.record) }, "has not bootstrapped"},
		"unfinished restore":   {func(f oldFacts) { clear(f.record); f.record[replacedKey] = "c1" }, ""},
		"YAML as a cluster ID": {func(f oldFacts) { f.record[clusterIDKey] = "c1, moved-away: x" }, "is not a cluster ID"},
		"first pod is gone":    {func(f oldFacts) { f.set.Spec.Ordinals = &appsv1.StatefulSetOrdinals{Start: 1} }, "bootstraps in etcd-1"},
		"no claim":             {func(f oldFacts) { f.set.Spec.VolumeClaimTemplates = nil }, "not on a persistent volume"},
	} {
		t.Run(name, func(t *testing.T) {
			facts := oldFacts{set: statefulSet("etcd", 3), record: map[string]string{clusterIDKey: "c1"}}
			test.change(facts)
			expectRefusal(t, checkOldFacts(facts, goneList{"etcd-1"}), test.refusal)
		})
	}
}

// expectRefusal expects no error for an empty text.
func expectRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if text == "" {
		expectError(t, err, cli.Success, "")
	} else {
		expectError(t, err, cli.Refused, text)
	}
}

func TestTheDataMustOutliveThePods(t *testing.T) {
	var (
		emptyDir  = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
		ephemeral = corev1.VolumeSource{Ephemeral: &corev1.EphemeralVolumeSource{}}
		csi       = corev1.VolumeSource{CSI: &corev1.CSIVolumeSource{}}
		hostPath  = corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{}}
		claim     = corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{}}
	)
	for name, test := range map[string]struct {
		data, wal           corev1.VolumeSource
		variable, directory string
		refusal             string
	}{
		"claims":                 {claim, claim, "", "", ""},
		"an unused emptyDir":     {hostPath, emptyDir, "", "", ""},
		"a subdirectory":         {claim, emptyDir, "USHER_DATA_DIR", "/var/lib/etcd/default", ""},
		"data on an emptyDir":    {emptyDir, claim, "", "", `/var/lib/etcd is not on a persistent volume (the volume "data" ends`},
		"ephemeral data":         {ephemeral, claim, "", "", `the volume "data"`},
		"the WAL on inline CSI":  {claim, csi, "USHER_WAL_DIR", "/var/lib/etcd/wal", `the volume "wal"`},
		"etcd's WAL variable":    {claim, emptyDir, "ETCD_WAL_DIR", "/var/lib/etcd/wal/0", `the volume "wal"`},
		"etcd's data variable":   {claim, emptyDir, "ETCD_DATA_DIR", "/var/lib/etcd/wal", `the volume "wal"`},
		"only a common spelling": {claim, emptyDir, "USHER_DATA_DIR", "/var/lib/etcd2", "/var/lib/etcd2 is not on a persistent volume. "},
	} {
		t.Run(name, func(t *testing.T) {
			set := statefulSet("etcd", 3)
			set.Spec.VolumeClaimTemplates = nil
			set.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: test.data}, {Name: "wal", VolumeSource: test.wal}}
			sidecarOf(set).VolumeMounts = []corev1.VolumeMount{
				{Name: "wal", MountPath: "/var/lib/etcd/wal"}, {Name: "data", MountPath: "/var/lib/etcd/"},
			}
			setVariable(set, test.variable, test.directory)
			expectRefusal(t, checkVolumes(set), test.refusal)
		})
	}
}

func TestWhatAnEarlierRunHasLeft(t *testing.T) {
	for name, test := range map[string]struct {
		current, restoring, restored string
		oldID, replaced              string
		isRepetition                 bool
	}{
		"nothing":                 {"c1", "", "", "c1", "", false},
		"the old cluster remains": {"c1", "c1", "c1/d1", "c1", "", false},
		"no cluster yet":          {"", "c1", "c1/d1", "c1", "", false},
		"no cluster, and no note": {"", "", "", "0", "", false},
		"the new cluster exists":  {"c2", "c1", "c1/d1", "c2", "c1", true},
		"the same source":         {"c2", "", "c1/d1", "c2", "", true},
		"another source":          {"c2", "", "c1/ad1", "c2", "", false},
	} {
		facts := oldFacts{set: statefulSet("etcd", 3), record: map[string]string{clusterIDKey: test.current}}
		facts.set.Annotations = map[string]string{restoringAnnotation: test.restoring, restoredAnnotation: test.restored}
		if facts.oldID() != test.oldID || facts.replacedByEarlierRun() != test.replaced || isRepetition(facts, "d1") != test.isRepetition {
			t.Errorf("%s: got %q, %q and %v", name, facts.oldID(), facts.replacedByEarlierRun(), isRepetition(facts, "d1"))
		}
	}
}

// The expected values are the first 16 digits of `echo s3://b/p | sha256sum`, and so on.
func TestTheDigestOfASourceIsStable(t *testing.T) {
	const checksum = "0123456789abcdef0123456789abcdef"
	for source, want := range map[string]string{
		"s3://b/p":                        "cc41bad56c9b6bab",
		writeFile(t, "database"+checksum): "3eb1bd439947eb76",
		writeFile(t, "short"):             "f9b0078b5df596d2",
	} {
		if got, err := sourceDigest(source); got != want || err != nil {
			t.Errorf("sourceDigest(%q) = %q, %v; want %q", source, got, err, want)
		}
	}
}

func TestParseStatus(t *testing.T) {
	for status, want := range map[string]*signsOfLife{
		statusWithQuorum: {hasQuorum: true, running: []string{"a0"}},
		statusInOutage:   {running: []string{"a0"}},
		`{"ready_checks":[{"name":"seat","ok":true}],"cluster":null}`:               {},
		`{"ready_checks":[],"cluster":{"members":[{"id":"a0","is_healthy":null}]}}`: {},
		`{"ready_checks":[],"cluster":{"members":[{"id":null,"is_healthy":true}]}}`: nil,
		`{"ready_checks":[`:     nil,
		`{"ready_checks":null}`: nil,
		`{}`:                    nil,
		``:                      nil,
	} {
		got, ok := parseStatus([]byte(status))
		if ok != (want != nil) || (ok && (got.hasQuorum != want.hasQuorum || !slices.Equal(got.running, want.running))) {
			t.Errorf("%s: got %+v and %v, want %+v", status, got, ok, want)
		}
	}
}

func TestForeignMember(t *testing.T) {
	record := map[string]string{"etcd-0": "a0 http://etcd-0:2380", "etcd-1": "a1"}
	for want, running := range map[string][]string{"": {"a1", "a0", "a1"}, "b7": {"a0", "b7"}} {
		if got := foreignMember(signsOfLife{running: running}, record); got != want {
			t.Errorf("%q: got %q, want %q", running, got, want)
		}
	}
}

func TestAwaitedPods(t *testing.T) {
	for _, test := range []struct {
		gone goneList
		want int
	}{
		{nil, 3},
		{goneList{"etcd-1", "a7", "etcd-1"}, 2},
		{goneList{"etcd-b-1", "other-etcd-1"}, 3},
		{goneList{"etcd-1", "etcd-2", "etcd-3"}, 1},
	} {
		if got := awaitedPods("etcd", 3, test.gone); got != test.want {
			t.Errorf("%q: got %d, want %d", test.gone, got, test.want)
		}
	}
}
