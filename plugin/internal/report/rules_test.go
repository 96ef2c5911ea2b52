package report

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

func podsWith(container string, names ...string) []corev1.Pod {
	pods := make([]corev1.Pod, len(names))
	for i, name := range names {
		pods[i].Name, pods[i].Spec.Containers = name, []corev1.Container{{Name: container}}
	}
	return pods
}

func setWith(container, name string) []appsv1.StatefulSet {
	var set appsv1.StatefulSet
	set.Name, set.Spec.Template.Spec.InitContainers = name, []corev1.Container{{Name: container}}
	return []appsv1.StatefulSet{set}
}

func TestChooseSet(t *testing.T) {
	both := func(pods []corev1.Pod, sets []appsv1.StatefulSet) namespaceFacts {
		return namespaceFacts{pods: pods, sets: sets, hasPods: true, hasSets: true}
	}
	for _, row := range []struct {
		name  string
		found namespaceFacts
		want  string
		code  cli.Code
	}{
		{"running", both(podsWith("usher", "db-0", "db-1"), setWith("usher", "db")), "db", cli.Success},
		{"scaled to 0", both(nil, setWith("usher", "db")), "db", cli.Success},
		{"deleted StatefulSet", both(podsWith("usher", "db-0", "helper"), nil), "db", cli.Success},
		{"no permission to list StatefulSets", namespaceFacts{pods: podsWith("usher", "db-0"), hasPods: true}, "db", cli.Success},
		{"no API server", namespaceFacts{}, "etcd", cli.Success},
		{"two StatefulSets", both(podsWith("usher", "a-0"), setWith("usher", "b")), "", cli.Usage},
		{"no agent", both(podsWith("web", "web-0"), setWith("web", "web")), "", cli.Refused},
		{"no pods, and unknown StatefulSets", namespaceFacts{hasPods: true}, "", cli.Failed},
	} {
		if got, err := chooseSet(site.Site{}, row.found); cli.CodeOf(err) != row.code || (err == nil && got != row.want) {
			t.Errorf("%s: got %q, %v", row.name, got, err)
		}
	}
}

func TestPodsOf(t *testing.T) {
	got := site.Names(podsOf("etcd", podsWith("any", "etcd-0", "etcd-web-0", "etcd-x", "etcd", "etcd-10")))
	if !slices.Equal(got, []string{"etcd-0", "etcd-10"}) {
		t.Errorf("got %q", got)
	}
}

func TestRecordName(t *testing.T) {
	for value, want := range map[string]string{"configmap:state": "state", "": "db-usher", "$(NAME)": "db-usher", "--all": "db-usher"} {
		set := `{"spec":{"template":{"spec":{"containers":[{"name":"usher","env":[{"name":"USHER_SET_RECORD","value":"` + value + `"}]}]}}}}`
		if got := recordName("db", []byte(set)); got != want {
			t.Errorf("%q: got %q, want %q", value, got, want)
		}
	}
}

func TestAClaimNameIsNeitherAFlagNorAPath(t *testing.T) {
	got := claimNames([]byte(`{"spec":{"volumes":[{"emptyDir":{}},{"persistentVolumeClaim":{"claimName":"data-etcd-0"}},
		{"persistentVolumeClaim":{"claimName":"--all-namespaces"}},{"persistentVolumeClaim":{"claimName":"a/../b"}}]}}`))
	if !slices.Equal(got, []string{"data-etcd-0"}) {
		t.Errorf("got %q", got)
	}
}

func TestCauseOfFailure(t *testing.T) {
	padding := strings.Repeat("x", maxCauseBytes-20)
	for errorText, want := range map[string]string{
		"": "the call failed with exit code 7",
		"first\nlast\x1b\ncommand terminated with exit code 7\n": "last",
		`previous terminated container "a" in pod "b" not found`: "",
		padding + " http://me:SECRETSECRET@host":                 padding + " http://[withheld]@h",
	} {
		if got := causeOfFailure(errorText, 7); got != want {
			t.Errorf("%q: got %q, want %q", errorText, got, want)
		}
	}
}
