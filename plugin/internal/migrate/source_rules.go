package migrate

import (
	"regexp"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/site"
)

var (
	clusterIDPattern = regexp.MustCompile(`^[0-9a-f]+$`)
	statusClusterID  = regexp.MustCompile(`"ClusterID" : ([1-9][0-9]*)`)
	loggedClusterID  = regexp.MustCompile(`starting local member"[^}]*"cluster-id":"([1-9a-f][0-9a-f]*)"`)
)

// representativePod returns the first ready pod, or else the first that is neither terminating nor completed, or nothing.
func representativePod(pods []corev1.Pod) string {
	for _, pod := range append(readyPods(pods), pods...) {
		if !site.IsTerminating(&pod) && pod.Status.Phase != corev1.PodSucceeded {
			return pod.Name
		}
	}
	return ""
}

// clusterInStatus returns the hexadecimal ID in the output of `etcdctl endpoint status --write-out=fields`, or nothing.
func clusterInStatus(output string) string {
	match := statusClusterID.FindStringSubmatch(output)
	if match == nil {
		return ""
	}
	id, err := strconv.ParseUint(match[1], 10, 64)
	if err != nil {
		return ""
	}
	return strconv.FormatUint(id, 16)
}

// clusterInLog returns the hexadecimal ID with which etcd has started, or nothing.
func clusterInLog(log string) string {
	if match := loggedClusterID.FindStringSubmatch(log); match != nil {
		return match[1]
	}
	return ""
}
