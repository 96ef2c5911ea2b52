package rotate

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

const (
	jobContainer = "secrets"
	jobLimit     = 5 * time.Minute
	keptSeconds  = 600 // how long Kubernetes keeps a finished Job that the plugin has not deleted
)

type phase struct {
	name   string
	effect string // what the user confirms
	advice string // what the user has to do before the next phase
	next   string
}

func phaseOf(operands []string) (phase, error) {
	switch name := strings.Join(operands, " "); name {
	case "trust":
		return phase{name: name, effect: "The members will also trust a new CA.", next: "sign",
			advice: "Give every client the new ca.crt, and restart those that read it only once."}, nil
	case "sign":
		return phase{name: name, effect: "A client that has not loaded the new ca.crt will be unable to connect.", next: "finish"}, nil
	case "finish":
		return phase{name: name, effect: "A client certificate of the old CA will be refused."}, nil
	}
	return phase{}, cli.Usagef("rotate-ca takes one phase: trust, sign or finish.")
}

// jobOf returns one attempt of the CronJob's Job, with more flags. It has no owner, so that the CronJob's controller
// neither counts nor deletes it.
func jobOf(cronJob *batchv1.CronJob, name string, flags []string) (*batchv1.Job, error) {
	template := cronJob.Spec.JobTemplate.DeepCopy()
	containers := template.Spec.Template.Spec.Containers
	if len(containers) == 0 || len(containers[0].Args) == 0 {
		return nil, errors.New("the first container of the CronJob has no arguments")
	}
	containers[0].Args = slices.Concat(containers[0].Args, []string{"--log-format=text"}, flags)
	template.Spec.BackoffLimit = new(int32(0))
	template.Spec.ActiveDeadlineSeconds = new(int64(jobLimit / time.Second))
	template.Spec.TTLSecondsAfterFinished = new(int32(keptSeconds))

	annotations := map[string]string{"cronjob.kubernetes.io/instantiate": "manual"} // as `kubectl create job` sets it
	maps.Copy(annotations, template.Annotations)
	return &batchv1.Job{
		TypeMeta:   metav1.TypeMeta{APIVersion: "batch/v1", Kind: "Job"},
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: template.Labels, Annotations: annotations},
		Spec:       template.Spec,
	}, nil
}

// exitCodeOf ignores other containers, such as the sidecar of a service mesh. If the agent has run in several pods,
// that is a failure, because the log of the Job is that of only one of them.
func exitCodeOf(pods []corev1.Pod) (exitCode int, hasExited bool) {
	for _, pod := range pods {
		for _, status := range pod.Status.ContainerStatuses {
			if status.Name != jobContainer || status.State.Terminated == nil {
				continue
			}
			if hasExited {
				return int(cli.Failed), true
			}
			exitCode, hasExited = int(status.State.Terminated.ExitCode), true
		}
	}
	return exitCode, hasExited
}

// jobResult is the JSON result of `etcd-usher secrets`. A field is zero if the result lacks it, or has an invalid one.
type jobResult struct {
	job            string
	object         json.RawMessage
	secret         string
	version        string // the resource version of the Secret
	arePodsCurrent bool   // all pods have started with that version
}

// parseLog separates the result from the text for the user.
func parseLog(job, log string) (done jobResult, text string) {
	var object, rest strings.Builder
	for line := range strings.SplitSeq(log, "\n") {
		if strings.HasPrefix(line, "{") {
			object.WriteString(line)
		} else if line != "" {
			rest.WriteString(line + "\n")
		}
	}
	var fields struct {
		Secret       string `json:"secret"`
		Version      string `json:"version"`
		OutdatedPods *int   `json:"outdated_pods"`
	}
	if json.Unmarshal([]byte(object.String()), &fields) != nil {
		return jobResult{job: job}, rest.String()
	}
	return jobResult{
		job:            job,
		object:         json.RawMessage(object.String()),
		secret:         wordOrNothing(fields.Secret),
		version:        wordOrNothing(fields.Version),
		arePodsCurrent: fields.OutdatedPods != nil && *fields.OutdatedPods == 0,
	}, rest.String()
}

func wordOrNothing(text string) string {
	if !agent.IsWord(text) || strings.HasPrefix(text, "-") {
		return ""
	}
	return text
}
