package check

// This file interprets what a pod says about its etcd process. That includes secrets, so no message quotes it.

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/inject/startup"
)

// A shell in etcd's container runs these. A line with the boundary ends each part, because `kubectl exec` can lose the
// end of the output.
const (
	boundary = "etcd-usher-end-of-part"

	printFile = `cat "$0" && echo && echo ` + boundary
	// printProcesses prints the shell's own variables and status, three parts for each etcd, and an empty last part.
	printProcesses = `part() { "$@" && echo && echo ` + boundary + ` || exit; }
part cat /proc/$$/environ; part cat /proc/$$/status
for p in /proc/[0-9]*; do
  if read -r name <$p/comm && [ "$name" = etcd ] && cd -P $p/cwd; then part cat $p/cmdline; part cat $p/environ; part pwd; fi
done
part true`
)

var errIncomplete = errors.New("the output is incomplete")

// partsOf returns nothing unless the output ends with a boundary.
func partsOf(output string) []string {
	const separator = "\n" + boundary + "\n"
	if rest, isComplete := strings.CutSuffix(output, separator); isComplete {
		return strings.Split(rest, separator)
	}
	return nil
}

// container is what was read in etcd's container.
type container struct {
	processes []startup.Process
	variables map[string]string // nil if they are unknown
	user      string            // empty if it is unknown
}

// containerByShell takes the output of printProcesses.
func containerByShell(output string) (container, error) {
	const own, each, last = 2, 3, 1
	parts := partsOf(output)
	if len(parts) < own+last || (len(parts)-own-last)%each != 0 || parts[len(parts)-last] != "" {
		return container{}, errIncomplete
	}
	found := container{variables: variablesIn(parts[0]), user: userIn(parts[1])}
	for process := range slices.Chunk(parts[own:len(parts)-last], each) {
		found.processes = append(found.processes, startup.Process{
			Arguments: itemsIn(process[0]), Variables: variablesIn(process[1]), Directory: strings.TrimSuffix(process[2], "\n"),
		})
	}
	return found, nil
}

func itemsIn(file string) []string { return strings.Split(strings.TrimSuffix(file, "\x00"), "\x00") }

// variablesIn takes the first of equal names, as Go's runtime does.
func variablesIn(environ string) map[string]string {
	variables := map[string]string{}
	for _, item := range slices.Backward(itemsIn(environ)) {
		name, value, _ := strings.Cut(item, "=")
		variables[name] = value
	}
	return variables
}

func userIn(status string) string {
	for line := range strings.Lines(status) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "Uid:" {
			if _, err := strconv.ParseUint(fields[1], 10, 32); err == nil {
				return fields[1]
			}
		}
	}
	return ""
}

// containerByAgent takes the output of `etcd-usher etcd-process`.
func containerByAgent(output string) (container, error) {
	var result struct {
		Processes []startup.Process `json:"processes"`
	}
	if json.Unmarshal([]byte(output), &result) != nil || result.Processes == nil {
		return container{}, errIncomplete
	}
	return container{processes: result.Processes}, nil
}

// member returns the only process that runs a member. With hostPID, a container also sees those of other clusters.
func (c container) member() (startup.Process, error) {
	members := slices.DeleteFunc(slices.Clone(c.processes), func(each startup.Process) bool { return !startup.IsMember(each.Arguments) })
	if len(members) == 0 { // without CAP_SYS_PTRACE, not even root can read the process of another user
		return startup.Process{}, errors.New("no readable process runs a member. etcd may be restarting, or a script may have given it another user")
	}
	if len(members) > 1 {
		return startup.Process{}, fmt.Errorf("%d processes named etcd run a member there, instead of one", len(members))
	}
	return members[0], nil
}

// lacksProgram is true if the container runtime or the shell has said that a program does not exist.
func lacksProgram(stderr string) bool {
	return !strings.Contains(stderr, "NotFound") && (strings.Contains(stderr, "not found") || strings.Contains(stderr, "no such file"))
}

// readerFor returns an ephemeral container that may read etcd's process, and that ends by itself. The kernel allows that
// only with the same user and group, and with all capabilities of etcd.
func readerFor(pod *corev1.Pod, etcd *corev1.Container, image, runAsUser string) corev1.EphemeralContainer {
	security := etcd.SecurityContext.DeepCopy()
	if security == nil {
		security = &corev1.SecurityContext{}
	}
	if !namesUser(pod, etcd) {
		user, _ := strconv.ParseInt(runAsUser, 10, 64) // without a number, the image's user is most likely root
		security.RunAsUser = &user
	}
	return corev1.EphemeralContainer{
		TargetContainerName: etcd.Name,
		Name:                "usher-check-" + strconv.Itoa(len(pod.Spec.EphemeralContainers)+1),
		Image:               image,
		Command:             []string{"etcd-usher", "etcd-process", "--idle=2m"},
		SecurityContext:     security,
	}
}

func namesUser(pod *corev1.Pod, etcd *corev1.Container) bool {
	return (etcd.SecurityContext != nil && etcd.SecurityContext.RunAsUser != nil) ||
		(pod.Spec.SecurityContext != nil && pod.Spec.SecurityContext.RunAsUser != nil)
}

// readerState returns an error if the ephemeral container will not run.
func readerState(pod *corev1.Pod, name string) (isRunning bool, err error) {
	for _, status := range pod.Status.EphemeralContainerStatuses {
		switch state := status.State; {
		case status.Name != name:
		case state.Terminated != nil:
			return false, fmt.Errorf("the ephemeral container has ended with code %d. Its image may be older than this plugin", state.Terminated.ExitCode)
		case state.Waiting != nil && strings.Contains(state.Waiting.Reason, "Err"):
			return false, fmt.Errorf("the ephemeral container does not start: %s", state.Waiting.Message)
		default:
			return state.Running != nil, nil
		}
	}
	return false, nil
}
