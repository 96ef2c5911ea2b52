package values

import (
	"cmp"
	"fmt"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// facts is everything from which the file is rendered. An object is nil if it does not exist, is not needed, or could
// not be read.
type facts struct {
	source
	// Only --prepare runs these clients. Both have a namespace, but the target has no context without --to.
	from, to  kubectl.Client
	peerCIDRs []string
	prepares  bool // --prepare makes the changes, so the file has no commands for them

	generator          *batchv1.CronJob // it generates the Secrets of a release of charts/etcd
	policy             *networkingv1.NetworkPolicy
	clientService      *corev1.Service // it has the name of the StatefulSet, and is not its headless Service
	isGeneratorUnknown bool
	isPolicyUnknown    bool
	forbidden          []string // other objects that the user may not read, such as "ConfigMap etcd"

	// Only without --values:
	claim          *corev1.PersistentVolumeClaim // of the first pod
	runningVersion string                        // of etcd in the first pod, such as 3.6.4; empty is unknown
	isAuthEnabled  bool                          // etcd has said so; it is asked only if no password is mounted

	// Only with --values:
	userValues      tree
	userText        []byte // only of a single file
	installedValues tree   // nil if the Helm release cannot be read
	restoreTest     *batchv1.CronJob
}

func (f *facts) hasUserValues() bool { return f.userValues != nil }

func (f *facts) sharesContext() bool { return f.to.Context == f.from.Context }

func (f *facts) sharesNamespace() bool {
	return f.sharesContext() && f.to.Namespace == f.from.Namespace
}

// podName counts from the first pod, whatever its ordinal is.
func (f *facts) podName(index int) string {
	return fmt.Sprintf("%s-%d", f.set.Name, site.FirstOrdinal(f.set)+index)
}

// generated returns the value of a flag of `etcd-usher secrets` in the generator, or nothing.
func (f *facts) generated(flag string) string {
	if f.generator == nil || len(f.generator.Spec.JobTemplate.Spec.Template.Spec.Containers) == 0 {
		return ""
	}
	for _, word := range f.generator.Spec.JobTemplate.Spec.Template.Spec.Containers[0].Args {
		if value, found := strings.CutPrefix(word, "--"+flag+"="); found {
			return value
		}
	}
	return ""
}

// copySecretCommand uses `create`, because `apply` would overwrite a Secret, and repeat its data in an annotation.
func (f *facts) copySecretCommand(name, targetName string) string {
	lines := []string{"apiVersion: v1", "kind: Secret", "metadata:", "  name: " + targetName, "type: {.type}", "data: {.data}"}
	target := f.to.In(cmp.Or(f.to.Context, "TARGET_CONTEXT"), f.to.Namespace)
	return f.from.Printed("get", "secret", name, "-o", "jsonpath="+strings.Join(lines, `{"\n"}`)) + " | " + target.Printed("create", "-f", "-")
}
