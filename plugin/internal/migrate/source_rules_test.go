package migrate

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestWhichPodRepresentsTheSource(t *testing.T) {
	completed := startedPod("db-0")
	completed.Status.Phase = corev1.PodSucceeded
	for want, pods := range map[string][]corev1.Pod{
		"db-2": {startedPod("db-0"), terminatingPod("db-1"), readyPod("db-2")},
		"db-1": {completed, startedPod("db-1")},
		"":     {terminatingPod("db-0")},
	} {
		if got := representativePod(pods); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheClusterIDInTheOutputOfEtcd(t *testing.T) {
	for _, test := range []struct {
		find         func(string) string
		output, want string
	}{
		{clusterInStatus, "\"ClusterID\" : 14841639068965178418\n\"MemberID\" : 1\n", "cdf818194e3a8c32"},
		{clusterInStatus, `"ClusterID" : 0`, ""},
		{clusterInStatus, `"ClusterID" : 148416390689651784180`, ""},
		{clusterInLog, `{"msg":"restarting local member","cluster-id":"cdf8","local-member-id":"1"}`, "cdf8"},
		{clusterInLog, `{"msg":"starting local member"}` + "\n" + `{"msg":"request mismatch","cluster-id":"ffff"}`, ""},
		{clusterInLog, `{"msg":"starting local member","cluster-id":"0"}`, ""},
	} {
		if got := test.find(test.output); got != test.want {
			t.Errorf("%s: got %q", test.output, got)
		}
	}
}
