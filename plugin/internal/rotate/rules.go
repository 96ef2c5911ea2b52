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
		return phase{name: name, effect: "A client that has not loaded the new ca.crt will be unable to connect.", next: "finish",
			advice: "Give every client that has a certificate its new one, and restart those that read it only once."}, nil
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
		APIVersion: "batch/v1", Kind: "Job",
		Name: name, Labels: template.Labels, Annotations: annotations,
		Spec: template.Spec,
	}, nil
}

// terminationOf ignores other containers, such as the sidecar of a service mesh. If the agent has run in several pods,
// that is a failure, because the log of the Job is that of only one of them.
func terminationOf(pods []corev1.Pod) (ended corev1.ContainerStateTerminated, hasExited bool) {
	for _, pod := range pods {
		for _, status := range pod.Status.ContainerStatuses {
			if status.Name != jobContainer || status.State.Terminated == nil {
				continue
			}
			if hasExited {
				return corev1.ContainerStateTerminated{ExitCode: int32(cli.Failed)}, true
			}
			ended, hasExited = *status.State.Terminated, true
		}
	}
	return ended, hasExited
}

// jobResult is the JSON result of `etcd-usher secrets`. A field is zero if the result lacks it, or has an invalid one.
type jobResult struct {
	job            string
	startedAt      time.Time // by the clock of its node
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

// hasOtherSites is no reason to refuse an application's password, because each of several sites manages its own users.
func hasOtherSites(record map[string]string) bool { return record["others"] == "true" }

// generationIn returns the generation of the newest users file that an agent has begun to apply, or 0. The agents
// ignore and then overwrite an invalid value.
func generationIn(record map[string]string) int64 {
	var users struct {
		Generation int64 `json:"generation"`
	}
	if json.Unmarshal([]byte(record["users"]), &users) != nil {
		return 0
	}
	return users.Generation
}

// firstNewGeneration is the lowest generation that the users file of a Job can have. A generation is at least the time
// at which its file was written, in seconds. That excludes an earlier file which is still on its way to the pods.
func firstNewGeneration(recorded int64, jobStartedAt time.Time) int64 {
	return max(recorded+1, jobStartedAt.Unix())
}

// passOutcome is what one run of `etcd-usher apply-users` proves about the listed users.
type passOutcome int

const (
	passIncomplete passOutcome = iota // another attempt can succeed
	passApplied
	passRefused // at least one of them was left as it is
)

func passOutcomeOf(output []byte) passOutcome {
	var result map[string]*string
	if !agent.IsObject(output) || json.Unmarshal(output, &result) != nil {
		return passIncomplete
	}
	problem, hasField := result["problem"]
	if !hasField {
		return passIncomplete
	}
	if problem == nil {
		return passApplied
	}
	switch *problem {
	case "users-not-applied":
		return passIncomplete
	case "user-not-listed", "user-prefix-wildcard": // the agent reports these only if it has applied all listed users
		return passApplied
	}
	return passRefused
}
