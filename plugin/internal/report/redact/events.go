package redact

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Events returns the Filter for a list of events. It keeps those of this StatefulSet, its pods and its claims, oldest first.
func Events(set string) Filter {
	return func(output []byte) (string, error) {
		var list corev1.EventList
		if json.Unmarshal(output, &list) != nil || list.Items == nil {
			return "", ErrIncomplete
		}
		var lines []string
		for i := range list.Items {
			if event := &list.Items[i]; belongsTo(set, event.InvolvedObject) {
				lines = append(lines, eventLine(event))
			}
		}
		slices.Sort(lines)
		return strings.Join(lines, ""), nil
	}
}

var withOrdinal = regexp.MustCompile(`^(.*)-[0-9]+$`)

func belongsTo(set string, object corev1.ObjectReference) bool {
	match := withOrdinal.FindStringSubmatch(object.Name)
	switch object.Kind {
	case "StatefulSet":
		return object.Name == set
	case "Pod":
		return match != nil && match[1] == set
	case "PersistentVolumeClaim":
		return match != nil && strings.HasSuffix(match[1], "-"+set)
	}
	return false
}

func eventLine(event *corev1.Event) string {
	var when, count string
	switch {
	case !event.LastTimestamp.IsZero():
		when = event.LastTimestamp.UTC().Format(time.RFC3339)
	case !event.EventTime.IsZero():
		when = event.EventTime.UTC().Format(metav1.RFC3339Micro)
	}
	if event.Count > 1 {
		count = fmt.Sprintf(" (%d times)", event.Count)
	}
	object := event.InvolvedObject.Kind + "/" + event.InvolvedObject.Name
	message := allowedMessage(event.Source.Component, event.Reason, OneLine(event.Message))
	return OneLine(fmt.Sprintf("%s  %s  %s  %s%s: %s", when, event.Type, object, event.Reason, count, message)) + "\n"
}

var (
	harmlessReason = anyOf("Scheduled", "FailedScheduling", "Pulling", "Pulled", "Created", "Started", "Killing", "BackOff",
		"SuccessfulCreate", "SuccessfulDelete")
	harmlessMessage = anyOf(
		`[A-Za-z]+ probe failed: HTTP probe failed with statuscode: [0-9]+`,
		`(Error|MountVolume\.SetUp failed for volume "[a-z0-9-]+" ): (secret|configmap) "[a-z0-9.-]+" not found`,
	)
	rejectionReason = anyOf("FailedCreate", "FailedUpdate", "FailedDelete")
	endOfProse      = regexp.MustCompile(`[^A-Za-z0-9 .,-]`)
)

// allowedMessage keeps only the start of an unknown message. That of a failed hook, probe or mount can quote a command
// line or its output.
func allowedMessage(source, reason, message string) string {
	switch {
	case source == "etcd-usher", harmlessReason.MatchString(reason), harmlessMessage.MatchString(message):
		return message
	case rejectionReason.MatchString(reason):
		return allowedRejection(message)
	}
	return startOfMessage(message)
}

func startOfMessage(message string) string {
	if at := endOfProse.FindStringIndex(message); at != nil {
		return message[:at[0]] + " " + withheld
	}
	return message
}

var (
	rejectedRequest = regexp.MustCompile(
		`^[A-Za-z0-9 .-]+ failed error: ([A-Za-z]+ "[a-z0-9.-]+" is (forbidden|invalid): |Internal error occurred: )?`)
	harmlessCause = regexp.MustCompile(`^((exceeded|failed) quota: |violates PodSecurity |error looking up service account )`)
	rejectingHook = regexp.MustCompile(`^(admission webhook "[a-z0-9.-]+" denied the request|` +
		`failed calling webhook "[a-z0-9.-]+"|ValidatingAdmissionPolicy '[a-z0-9.-]+')`)
)

// allowedRejection says why the controller cannot create a pod or a claim. A webhook, a policy or a validation error can
// quote the values of the pod.
func allowedRejection(message string) string {
	request := rejectedRequest.FindString(message)
	if request == "" {
		return startOfMessage(message)
	}
	cause := message[len(request):]
	if harmlessCause.MatchString(cause) {
		return message
	}
	if hook := rejectingHook.FindString(cause); hook != "" {
		return request + hook + " " + withheld
	}
	return request + startOfMessage(cause)
}
