package restore

// This file gets the snapshot of the old restore method to the first pod, before any pod is stopped.

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"strings"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

const (
	checkAttempts  = 3
	uploadAttempts = 5
	digestBytes    = 8
)

// sourceDigest identifies a location by its name, and a local snapshot by the checksum at its end. Installed plugins
// have stored such digests in restoredAnnotation, so the formula must not change.
func sourceDigest(source string) (string, error) {
	identity := []byte(source + "\n")
	if !isInPods(source) {
		var err error
		if identity, err = lastBytes(source, sha256.Size); err != nil {
			return "", err
		}
	}
	sum := sha256.Sum256(identity)
	return hex.EncodeToString(sum[:digestBytes]), nil
}

// lastBytes returns the whole file if that is shorter.
func lastBytes(name string, count int64) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(file, max(info.Size()-count, 0), count))
}

func (o *oldMethod) cannotReadSnapshot(cause error) error {
	return cli.Refusef("cannot read the snapshot: %v. %s", cause, o.State())
}

func (o *oldMethod) askAboutVolumes(ctx context.Context) agent.OlderRescue {
	return o.agent.AskOlderRescue(ctx, o.gone.flags()...)
}

// enterNewestVolume selects the pod with the newest volume. The agent decides which one that is, and whether it may be used.
func (o *oldMethod) enterNewestVolume(ctx context.Context) (agent.OlderVolume, error) {
	rescue := o.askAboutVolumes(ctx)
	o.Say(rescue.Text)
	newest := rescue.Newest
	if newest.Pod == "" {
		return newest, &cli.Error{Code: cli.Refused}
	}
	if err := o.checkAgreement(ctx, newest); err != nil {
		return newest, err
	}
	if o.gone.has(newest.Pod) {
		return newest, cli.Refusef("the newest data is on %s, which --gone excludes. Stop that pod, or remove it from --gone. %s",
			newest.Pod, o.State())
	}
	if !o.enter(ctx, newest.Pod) {
		return newest, cli.Refusef("the newest data is on %s, which is not a running pod of %s. "+
			"Run the same command with that pod's --context, --namespace and --set", newest.Pod, o.site.Set)
	}
	return newest, nil
}

// checkAgreement requires that all other usable pods name the same volume as the selected one. In a network partition,
// each side considers the other lost.
func (o *oldMethod) checkAgreement(ctx context.Context, newest agent.OlderVolume) error {
	asked := o.agent.Pod
	pods, err := o.usablePods(ctx)
	if err != nil {
		return err
	}
	for _, pod := range pods {
		if pod == asked {
			continue
		}
		if !o.enter(ctx, pod) {
			return o.cannotEnter(pod)
		}
		if other := o.askAboutVolumes(ctx); other.Newest != newest {
			o.Sayf("But the agent in %s reports:\n%s", pod, other.Text)
			return cli.Refusef("the pods disagree about the newest volume, so the network between them may be partitioned. " +
				"Nothing was changed")
		}
	}
	return nil
}

// download saves the database on the selected pod's volume as a snapshot in the current directory, and returns its name.
func (o *oldMethod) download(ctx context.Context, volume agent.OlderVolume) (string, error) {
	file := o.site.Set + "-rescued-" + time.Now().Format("20060102-150405") + ".db"
	o.Sayf("  downloading the database on the volume of %s to %s", o.agent.Pod, file)
	if backup.TakeSnapshot(ctx, o.agent, file, volume.MemberID, fromVolumeFlag) != nil {
		return "", cli.Failf("the download is incomplete. Nothing was changed")
	}
	return file, nil
}

// verify returns the intact snapshot that the source names.
func (o *oldMethod) verify(ctx context.Context, source string) (string, error) {
	if isInPods(source) {
		return o.verifyInPod(ctx, source)
	}
	isIntact, err := backup.IsIntact(ctx, source)
	if err != nil {
		return "", o.cannotReadSnapshot(err)
	}
	if !isIntact {
		return "", cli.Refusef("%s is incomplete, damaged or not a snapshot: its last 32 bytes are not the SHA-256 of the rest", source)
	}
	return source, nil
}

// verifyInPod returns the full name of the snapshot that the selected pod has read, because a newer one may appear later.
func (o *oldMethod) verifyInPod(ctx context.Context, location string) (string, error) {
	o.Sayf("Checking that %s can read %s.", o.agent.Pod, location)
	credentials, credentialsErr := backup.CurrentS3Credentials(ctx, o.site)
	check := o.agent.CheckOlderSnapshot(ctx, location, credentials)
	for attempt := 1; check.IsLost && attempt < checkAttempts; attempt++ {
		check = o.agent.CheckOlderSnapshot(ctx, location, credentials)
	}
	if check.Snapshot != "" {
		return check.Snapshot, nil
	}
	report := check.Text
	if hint := localFileHint(location); hint != "" {
		report += "\n" + hint
	} else if credentialsErr != nil && check.MentionsCredentials {
		report += "\nThe check used the credentials that the pod started with. " +
			"If the Secret has changed since, run this as a user who can read the Secret."
	}
	return "", cli.Refusef("%s cannot restore %s. %s The agent reported:\n%s", o.agent.Pod, location, cli.NothingChanged, report)
}

// upload copies a local snapshot to the volume of the first pod, and returns its location there.
func (o *oldMethod) upload(ctx context.Context, file string) (string, error) {
	var refused agent.OlderUpload
	for attempt := 1; ; attempt++ {
		for _, container := range []string{site.SidecarContainer, site.InitContainer} {
			outcome, err := o.uploadOnce(ctx, file, container)
			if err != nil || outcome.Location != "" {
				return outcome.Location, err
			}
			if outcome.Refusal != "" {
				refused = outcome
			}
		}
		if isFinal := refused.Refusal != "" && !refused.IsTruncated; isFinal || attempt == uploadAttempts {
			return "", o.cannotUpload(file, refused.Refusal)
		}
		if err := cli.Pause(ctx, time.Duration(attempt)*time.Second); err != nil {
			return "", err
		}
	}
}

func (o *oldMethod) uploadOnce(ctx context.Context, file, container string) (agent.OlderUpload, error) {
	snapshot, err := os.Open(file)
	if err != nil {
		return agent.OlderUpload{}, o.cannotReadSnapshot(err)
	}
	defer snapshot.Close()
	first := agent.Agent{Session: o.Session, Site: o.site, Pod: o.facts.firstPod(), Container: container}
	return first.UploadToOlder(ctx, snapshot), nil
}

func (o *oldMethod) cannotUpload(file, refusal string) error {
	pod := o.facts.firstPod()
	if refusal != "" {
		return cli.Failf("cannot copy %s to the volume of %s. The cluster was not changed. The agent reported:\n%s", file, pod, refusal)
	}
	var commands []string
	for _, claim := range o.facts.set.Spec.VolumeClaimTemplates {
		commands = append(commands, o.site.Kubectl.Printed("delete", "pvc", claim.Name+"-"+pod, "--wait=false"))
	}
	commands = append(commands, o.site.Kubectl.Printed("delete", "pod", pod))
	return cli.Failf("cannot copy %s to the volume of %s: its container \"usher\" must be running. The cluster was not changed.\n"+
		"  Only if that volume is permanently lost with its node, give the pod a new one: %s\n"+
		"  Then run: kubectl usher restore --from %s", file, pod, strings.Join(commands, "; "), cli.ShellWords(file))
}
