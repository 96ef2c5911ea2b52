package values

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// change is one object that --prepare writes. Its manifest goes to kubectl's standard input, because it may be secret.
type change struct {
	description string
	client      kubectl.Client
	verb        string
	manifest    []byte
}

// preparation is what --prepare does in place of the commands in the file's comments.
type preparation struct {
	*cli.Session
	file      *document
	from, to  kubectl.Client
	changes   []change
	conflicts []string // Secrets at the target
}

func prepare(ctx context.Context, session *cli.Session, file *document) error {
	p := &preparation{Session: session, file: file, from: file.from, to: file.to}
	p.from.Errors, p.to.Errors = nil, nil
	p.Progress("comparing the Secrets of both sites")
	if err := p.plan(ctx); err != nil {
		return err
	}
	p.Progress("")
	if len(p.changes) == 0 {
		p.tell("Both sites are prepared already.")
		return nil
	}
	p.tell("To prepare the migration, this command will:")
	for _, each := range p.changes {
		p.tell("  " + each.description)
	}
	if err := p.Confirm(ctx, "Make these changes?"); err != nil {
		return err
	}
	p.SetStatef("No values were written. To resume: %s >FILE", p.SameCommand())
	for _, each := range p.changes {
		if _, err := each.client.RunWithInput(ctx, each.manifest, each.verb, "-f", "-"); err != nil {
			return cli.Failf("cannot %s: %s. %s", each.description, kubectl.LastErrorLine(err), p.State())
		}
	}
	p.tell("Both sites are prepared. Change no user, password, JWT key or CA until you have detached the target.")
	p.adviseInstalledTarget(ctx)
	return nil
}

// adviseInstalledTarget is needed because an upgrade with unchanged values runs no Job. After a failed read, the checks
// of `migrate` still find outdated certificates.
func (p *preparation) adviseInstalledTarget(ctx context.Context) {
	name := p.file.targetName() + "-secrets"
	if generator, _ := kubectl.Find[batchv1.CronJob](ctx, p.to, "cronjob", name); generator != nil {
		job := fmt.Sprintf("%s-%d", name, time.Now().Unix())
		p.tell("The target is installed already. Upgrade it with these values. Then renew its certificates and its users' Secrets from the copies:")
		p.tell("  " + p.to.Printed("create", "job", job, "--from=cronjob/"+name))
		p.tell("If the target has members, wait for that Job. Then delete its pods one at a time, because they still have the old Secrets.")
	}
}

// tell uses standard error, because the values go to standard output.
func (p *preparation) tell(line string) { _, _ = fmt.Fprintln(p.Err(), cli.Plain(line)) }

func (p *preparation) plan(ctx context.Context) error {
	if err := p.planNamespace(ctx); err != nil {
		return err
	}
	for _, wanted := range p.file.copies {
		if err := p.planCopy(ctx, wanted); err != nil {
			return err
		}
	}
	if len(p.conflicts) > 0 {
		return cli.Refusef("%s has Secrets with other keys or passwords than the source's: %s. %s No values were written. "+
			"Only if no application and no other cluster than this migration's target uses them, delete them, and repeat this command at once: %s",
			p.targetPlace(), strings.Join(p.conflicts, ", "), cli.NothingChanged, p.to.Printed(append([]string{"delete", "secret"}, p.conflicts...)...))
	}
	if p.file.sourcePolicy != "" {
		description := fmt.Sprintf("let the target's pods reach the source, with the NetworkPolicy %s in context %s", p.file.policyName(), p.from.Context)
		p.changes = append(p.changes, change{description, p.from, "apply", []byte(p.file.sourcePolicy)})
	}
	return nil
}

func (p *preparation) targetPlace() string {
	return fmt.Sprintf("the namespace %s of context %s", p.to.Namespace, p.to.Context)
}

// planNamespace lets a user go on who may use the namespace, but not read that object.
func (p *preparation) planNamespace(ctx context.Context) error {
	namespace, err := kubectl.Find[corev1.Namespace](ctx, p.to, "namespace", p.to.Namespace)
	switch {
	case namespace != nil || kubectl.IsForbidden(err):
		return nil
	case err != nil:
		return cli.Failf("cannot read %s: %s. %s", p.targetPlace(), kubectl.LastErrorLine(err), cli.NothingChanged)
	}
	return p.create("create "+p.targetPlace(), corev1.Namespace{
		APIVersion: "v1", Kind: "Namespace", Name: p.to.Namespace})
}

// create does not use `apply`, which would overwrite a Secret, and repeat its data in an annotation.
func (p *preparation) create(description string, object any) error {
	manifest, err := json.Marshal(object)
	p.changes = append(p.changes, change{description, p.to, "create", manifest})
	return err
}

func readSecret(ctx context.Context, client kubectl.Client, name string) (*corev1.Secret, error) {
	secret, err := kubectl.Find[corev1.Secret](ctx, client, "secret", name)
	if err != nil {
		return nil, cli.Failf("cannot read the Secret %s in context %s: %s. %s", name, client.Context, kubectl.LastErrorLine(err), cli.NothingChanged)
	}
	return secret, nil
}

func (p *preparation) planCopy(ctx context.Context, wanted secretCopy) error {
	source, err := readSecret(ctx, p.from, wanted.name)
	if err != nil {
		return err
	}
	target, err := readSecret(ctx, p.to, wanted.targetName)
	if err != nil {
		return err
	}
	if err := p.findOtherPasswords(ctx, passwordsIn(source)); err != nil {
		return err
	}
	switch decideCopy(wanted, source, target) {
	case copyCreate:
		return p.create(fmt.Sprintf("copy the Secret %s to %s in %s", wanted.name, wanted.targetName, p.targetPlace()), corev1.Secret{
			APIVersion: "v1", Kind: "Secret", Name: wanted.targetName, Labels: labelsOfCopy(source),
			Type: source.Type, Data: source.Data})
	case copyKeepOther:
		p.Warnf("the target keeps its Secret %s, which differs from the source's.", wanted.targetName)
	case copySkipMissing:
		p.Warnf("the source has no Secret %s to copy. If the target lacks it too, create it there.", wanted.name)
	case copyRefuseOther:
		p.conflicts = append(p.conflicts, wanted.targetName)
	case copyRefuseMissing:
		return cli.Refusef("the source has lost its Secret %s, without which the target cannot join. %s Restore it from a backup.",
			wanted.name, cli.NothingChanged)
	case copyIsDone:
	}
	return nil
}

func (p *preparation) findOtherPasswords(ctx context.Context, passwords map[string]string) error {
	for _, user := range slices.Sorted(maps.Keys(passwords)) {
		name := p.file.targetName() + "-user-" + user
		own, err := readSecret(ctx, p.to, name)
		if err != nil {
			return err
		}
		if bringsOtherPassword(own, passwords[user]) {
			p.conflicts = append(p.conflicts, name)
		}
	}
	return nil
}
