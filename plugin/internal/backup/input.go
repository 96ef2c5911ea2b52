package backup

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// Input is what one call of the agent needs to read a backup. The caller closes it after that call.
type Input struct {
	Flags  []string  // the Options, and the flags that announce the secrets in Reader
	Source string    // the agent's name for the backup: the location, or "-" for an upload
	Reader io.Reader // for agent.Request.Input; it can seek if the source is a location

	file *os.File
}

// Open prepares a call in which this agent reads `source`: a location, or a local file, whose upload it announces.
//
// The agent reads one line with all private keys first. A snapshot or the S3 credentials may follow it.
func (o *Options) Open(ctx context.Context, reader agent.Agent, source string) (*Input, error) {
	var secrets, credentials string
	if o.KeyFile != "" {
		secrets = strings.Join(o.privateKeys, " ") + "\n"
	}
	if IsS3(source) {
		// A user need not be allowed to read Secrets. The agent then uses the credentials that its pod started with.
		credentials, _ = CurrentS3Credentials(ctx, reader.Site)
		secrets += credentials
	}
	input := &Input{Flags: o.agentFlags(credentials != ""), Source: source, Reader: strings.NewReader(secrets)}
	if IsLocation(source) {
		return input, nil
	}
	file, err := os.Open(source)
	if err != nil {
		return nil, cli.Failf("cannot read the snapshot: %v.", err)
	}
	reader.Session.Sayf("uploading %s to %s", source, reader.Pod)
	input.Source, input.Reader, input.file = "-", io.MultiReader(input.Reader, file), file
	return input, nil
}

// Close releases the local file, if there is one.
func (i *Input) Close() {
	if i.file != nil {
		_ = i.file.Close() // it was only read
	}
}

func (o *Options) agentFlags(hasCredentials bool) []string {
	var flags []string
	if o.FromCluster != "" {
		flags = append(flags, "--from-cluster="+o.FromCluster)
	}
	if o.ToRevision != "" {
		flags = append(flags, "--to-revision="+o.ToRevision)
	}
	if o.ToTime != "" {
		flags = append(flags, "--to-time="+o.ToTime)
	}
	if o.KeyFile != "" {
		flags = append(flags, "--decryption-key=-")
	}
	if hasCredentials {
		flags = append(flags, "--s3-credentials=-")
	}
	return flags
}

// CurrentS3Credentials returns the S3 credentials that are in the Secrets now, as the lines that --s3-credentials=-
// reads. They may differ from those that a running pod got at its start. The text is empty after an error, and if the
// agent takes no AWS_* variable from a Secret.
func CurrentS3Credentials(ctx context.Context, where site.Site) (string, error) {
	set, err := where.StatefulSet(ctx)
	if err != nil {
		return "", err
	}
	sidecar := site.Container(&set.Spec.Template.Spec, site.SidecarContainer)
	if sidecar == nil {
		return "", nil
	}
	var lines strings.Builder
	secrets := map[string]*corev1.Secret{} // each is read once, so that a key ID and its secret key belong together
	for _, variable := range sidecar.Env {
		if !strings.HasPrefix(variable.Name, "AWS_") || variable.ValueFrom == nil || variable.ValueFrom.SecretKeyRef == nil {
			continue
		}
		from := variable.ValueFrom.SecretKeyRef
		if secrets[from.Name] == nil {
			if secrets[from.Name], err = kubectl.Get[corev1.Secret](ctx, where.Kubectl.Quiet(), "secret", from.Name); err != nil {
				return "", err
			}
		}
		fmt.Fprintf(&lines, "%s = %s\n", variable.Name, strings.TrimRight(string(secrets[from.Name].Data[from.Key]), "\n"))
	}
	return lines.String(), nil
}
