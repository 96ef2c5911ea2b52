package rotate

import (
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
)

func TestThePhasesFollowEachOther(t *testing.T) {
	for name, next := range map[string]string{"trust": "sign", "sign": "finish", "finish": ""} {
		if got, err := phaseOf([]string{name}); err != nil || got.name != name || got.next != next || got.effect == "" {
			t.Errorf("%s gives %+v, %v", name, got, err)
		}
	}
	for _, line := range []string{"", "all", "trust sign"} {
		if _, err := phaseOf(strings.Fields(line)); cli.CodeOf(err) != cli.Usage {
			t.Errorf("%q gives %v", line, err)
		}
	}
}

func newCronJob() *batchv1.CronJob {
	cronJob := &batchv1.CronJob{}
	template := &cronJob.Spec.JobTemplate
	template.Labels, template.Spec.BackoffLimit = map[string]string{"app": "etcd"}, new(int32(6))
	template.Spec.Template.Spec.Containers = []corev1.Container{{Name: jobContainer, Args: []string{"secrets"}}}
	return cronJob
}

func TestAJobIsOneAttemptWithoutAnOwner(t *testing.T) {
	job, err := jobOf(newCronJob(), "etcd-rotate-1", []string{"--rotate=ca-sign"})
	if err != nil {
		t.Fatal(err)
	}
	if args := job.Spec.Template.Spec.Containers[0].Args; !slices.Equal(args, []string{"secrets", "--log-format=text", "--rotate=ca-sign"}) {
		t.Errorf("the arguments are %q", args)
	}
	if *job.Spec.BackoffLimit != 0 || *job.Spec.ActiveDeadlineSeconds != 300 || job.OwnerReferences != nil || job.Labels["app"] != "etcd" {
		t.Errorf("got %v", job)
	}
	if _, err := jobOf(&batchv1.CronJob{}, "etcd-rotate-1", nil); err == nil {
		t.Error("a CronJob without a container is accepted")
	}
}

func exited(container string, exitCode int32) corev1.Pod {
	state := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: exitCode}}
	return corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: container, State: state}}}}
}

func TestTerminationOf(t *testing.T) {
	running := corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: jobContainer}}}}
	for name, test := range map[string]struct {
		pods      []corev1.Pod
		exitCode  int32
		hasExited bool
	}{
		"no pod":            {nil, 0, false},
		"it runs":           {[]corev1.Pod{running}, 0, false},
		"another container": {[]corev1.Pod{exited("istio-proxy", 0)}, 0, false},
		"a success":         {[]corev1.Pod{exited(jobContainer, 0)}, 0, true},
		"a refusal":         {[]corev1.Pod{exited(jobContainer, 3)}, 3, true},
		"two runs":          {[]corev1.Pod{exited(jobContainer, 0), exited(jobContainer, 0)}, 1, true},
	} {
		if ended, hasExited := terminationOf(test.pods); ended.ExitCode != test.exitCode || hasExited != test.hasExited {
			t.Errorf("%s: got %d and %t", name, ended.ExitCode, hasExited)
		}
	}
}

func TestParseLog(t *testing.T) {
	for result, want := range map[string]jobResult{
		`{"secret":"etcd-root","version":"7","outdated_pods":0}`: {secret: "etcd-root", version: "7", arePodsCurrent: true},
		`{"version":"7","outdated_pods":2}`:                      {version: "7"},
		`{"version":"7"}`:                                        {version: "7"},
		`{"version":"7","outdated_pods":null}`:                   {version: "7"},
		`{"secret":"--all","version":"7\"}"}`:                    {},
		`{"version":"7","outdated_pods":0`:                       {},
		`{"outdated_pods":0}` + "\n" + `{"outdated_pods":0}`:     {},
	} {
		got, text := parseLog("job", "before\n\n"+result+"\nafter\n")
		if got.secret != want.secret || got.version != want.version || got.arePodsCurrent != want.arePodsCurrent || text != "before\nafter\n" {
			t.Errorf("%s gives %+v and the text %q", result, got, text)
		}
	}
}

func TestPassOutcomeOf(t *testing.T) {
	for output, want := range map[string]passOutcome{
		`{"problem":null}`:                    passApplied,
		`{"problem":"user-not-listed"}`:       passApplied,
		`{"problem":"user-prefix-wildcard"}`:  passApplied,
		`{"problem":"user-not-ours"}`:         passRefused,
		`{"problem":"user-password-differs"}`: passRefused,
		`{"problem":"of-a-newer-agent"}`:      passRefused,
		`{"problem":"users-not-applied"}`:     passIncomplete,
		`{"problem":null`:                     passIncomplete,
		`{}`:                                  passIncomplete,
		``:                                    passIncomplete,
	} {
		if got := passOutcomeOf([]byte(output)); got != want {
			t.Errorf("%s gives %d, want %d", output, got, want)
		}
	}
}
