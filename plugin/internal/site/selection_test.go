package site

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/cli"
)

func examplePod(owner, name, container string, ready corev1.ConditionStatus) corev1.Pod {
	return corev1.Pod{
		Name: name, OwnerReferences: []metav1.OwnerReference{{Name: owner}},
		Spec:   corev1.PodSpec{InitContainers: []corev1.Container{{Name: container}}},
		Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}},
	}
}

func TestWhichStatefulSetIsSelected(t *testing.T) {
	terminating, helper := examplePod("b", "b-3", "usher", "True"), examplePod("", "b-errand", "usher", "True")
	terminating.DeletionTimestamp, helper.OwnerReferences = &metav1.Time{}, nil
	one := []corev1.Pod{
		examplePod("b", "b-0", "usher", "Unknown"), examplePod("b", "b-2", "usher", "True"), examplePod("b", "b-1", "usher", "True"),
		examplePod("web", "web-0", "web", "True"), examplePod("job", "other-0", "usher", "True"), terminating, helper,
	}
	two := append([]corev1.Pod{examplePod("a", "a-0", "usher", "False")}, one...)
	for name, test := range map[string]struct {
		pods []corev1.Pod
		set  string
		code cli.Code
		want string // the pods, or a part of the error
	}{
		"the only one":      {pods: one, want: "b-1 b-2 b-0"},
		"one of two":        {pods: two, set: "a", want: "a-0"},
		"two":               {pods: two, code: cli.Usage, want: "--set (a, b)"},
		"none":              {code: cli.Refused, want: "-n. advice"},
		"without the agent": {pods: two, set: "web", code: cli.Refused, want: "StatefulSets that do: a, b. advice"},
	} {
		selection := Selection{IsNamed: test.set != "", OutageAdvice: "advice"}
		target, err := selection.choose(Site{Set: test.set}, AgentPods(test.pods))
		isRight := strings.Join(target.AgentPods, " ") == test.want
		if err != nil {
			isRight = strings.Contains(err.Error(), test.want)
		}
		if cli.CodeOf(err) != test.code || !isRight {
			t.Errorf("%s: got %v, %v", name, target.AgentPods, err)
		}
	}
}

func TestThePodOperand(t *testing.T) {
	for word, set := range map[string]string{
		"etcd-1": "etcd", "pods/db-etcd-10": "db-etcd", "po/a.b-0": "a.b",
		"etcd": "", "-1": "", "etcd-1 x-2": "", "svc/etcd-1": "", "etcd-1\n": "",
	} {
		got := ""
		if match := podOperand.FindStringSubmatch(word); match != nil {
			got = match[2]
		}
		if got != set {
			t.Errorf("%q belongs to %q, want %q", word, got, set)
		}
	}
}
