package inject

import (
	"regexp"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/inject/plan"
)

// mode is what the command does.
type mode int

const (
	printManifests mode = iota
	checkCluster
	installForHelm
)

// flags are the values of the command's own flags.
type flags struct {
	mode     mode
	image    string
	output   format // empty if it was not given
	snapshot string
	options  plan.Options
}

func (f *flags) groups() []command.Group {
	return []command.Group{
		{Title: "flags", Flags: []command.Flag{
			{Name: "image", Value: "IMAGE", Help: "the agent's image (default: that of the release, if this is one)", Set: command.StoreText(&f.image)},
			{Name: "check", Help: "instead of printing, check that the running cluster can get the agent", Set: f.setMode(checkCluster)},
			{Name: "snapshot", Value: command.File, Help: "with --check, also save a snapshot", Set: command.StoreText(&f.snapshot)},
			{Name: "for-helm", Help: "print the value for helm's --post-renderer, and set that up", Set: f.setMode(installForHelm)},
			{Name: "output", Short: "o", Value: "manifests|patches|objects", Help: "all, or only kustomize patches, or only the new objects",
				Set: command.StoreText((*string)(&f.output))},
		}},
		{Title: "flags for what the manifests do not say", Flags: []command.Flag{
			{Name: "command", Value: "COMMAND", Help: "etcd's program and flags, to replace a script; spaces separate them", Set: f.setCommand},
			checkedFlag("password-secret", "SECRET:KEY", "the Secret with the password of root (default KEY: password)",
				syntax{`[a-z0-9.-]+(:[A-Za-z0-9._-]+)?`, "SECRET or SECRET:KEY"}, command.StoreText(&f.options.PasswordSecret)),
			checkedFlag("client-secret", "SECRET", "the Secret with the agent's tls.crt and tls.key",
				secretSyntax, command.StoreText(&f.options.ClientSecret)),
			checkedFlag("run-as-user", "UID", `the user of etcd's image, or "assigned" on OpenShift`,
				syntax{`0|[1-9][0-9]{0,9}|assigned`, `a number, or "assigned"`}, command.StoreText(&f.options.RunAsUser)),
			checkedFlag("checked", "WHAT,...", "what you have checked yourself, as a refusal names it",
				syntax{`[a-z0-9./,-]+`, "names from a refusal, separated by commas"}, f.addChecked),
			checkedFlag("env", "NAME=VALUE", "a variable for the agent, such as USHER_USER=admin; can be repeated",
				syntax{`[A-Za-z_][A-Za-z0-9_]*=(?s:.*)`, "NAME=VALUE"}, f.addVariable),
		}},
		{Title: "flags for backups, which are enabled with --env (docs/drop-in.md)", Flags: []command.Flag{
			checkedFlag("s3-secret", "SECRET", "the Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", secretSyntax, f.useS3Secret),
			checkedFlag("mount", "KIND/NAME:PATH", "mount a secret, configmap or pvc in the agent; can be repeated", mountSyntax, f.addMount),
		}},
	}
}

// syntax is what the value of a flag must match entirely.
type syntax struct{ pattern, description string }

var (
	secretSyntax = syntax{`[a-z0-9.-]+`, "the name of a Secret"}
	imageSyntax  = syntax{`[A-Za-z0-9][\]\[A-Za-z0-9._:/@-]*`, "the name of an image"}
	mountSyntax  = syntax{
		`(secret|configmap|pvc)/[a-z0-9.-]+:(/[A-Za-z0-9._-]+)+/?`,
		"secret/NAME:PATH, configmap/NAME:PATH or pvc/NAME:PATH, with an absolute PATH",
	}
)

// check omits the value from its message, because that may be a password by mistake.
func (s syntax) check(flag, value string) error {
	if !regexp.MustCompile(`^(?:` + s.pattern + `)$`).MatchString(value) {
		return cli.Usagef("--%s takes %s.", flag, s.description)
	}
	return nil
}

func checkedFlag(name string, kind command.Kind, help string, required syntax, set func(string) error) command.Flag {
	return command.Flag{Name: name, Value: kind, Help: help, Set: func(value string) error {
		if err := required.check(name, value); err != nil {
			return err
		}
		return set(value)
	}}
}

func (f *flags) setMode(chosen mode) func(string) error {
	return func(string) error {
		if f.mode != printManifests {
			return cli.Usagef("--check and --for-helm exclude each other.")
		}
		f.mode = chosen
		return nil
	}
}

func (f *flags) setCommand(value string) error {
	f.options.Command = oneLine(strings.ReplaceAll(value, "\\\n", " "))
	return nil
}

// oneLine replaces each control character with a space.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, text)
}

func (f *flags) addChecked(list string) error {
	f.options.Checked = append(f.options.Checked, strings.Split(list, ",")...)
	return nil
}

var fixedVariable = regexp.MustCompile(`^(POD_.*|USHER_(NAME|PEER_URL|DATA_DIR|WAL_DIR|PLAN_DIR|LISTEN|SET_RECORD|LEAVE_TIMEOUT))$`)

func (f *flags) addVariable(assignment string) error {
	name, value, _ := strings.Cut(assignment, "=")
	switch {
	case name == "ETCDCTL_PASSWORD":
		return cli.Usagef("--env would write the password into the StatefulSet: use --password-secret.")
	case fixedVariable.MatchString(name):
		return cli.Usagef("--env cannot change %s, because it must match the rest of the pod.", name)
	case f.options.Env == nil:
		f.options.Env = map[string]string{}
	}
	f.options.Env[name] = oneLine(value)
	return nil
}

func (f *flags) addMount(value string) error {
	object, path, _ := strings.Cut(value, ":")
	kind, name, _ := strings.Cut(object, "/")
	f.options.Mounts = append(f.options.Mounts, plan.MountOption{Kind: kind, Name: name, Path: path})
	return nil
}

// useS3Secret mounts the Secret. The agent reads it for each upload, so a rotation needs no restart.
func (f *flags) useS3Secret(name string) error {
	const directory = "/etc/etcd-usher/s3-credentials"
	f.options.Mounts = append(f.options.Mounts, plan.MountOption{Kind: "secret", Name: name, Path: directory})
	return f.addVariable("USHER_S3_CREDENTIALS=" + directory)
}

var shellSyntax = regexp.MustCompile("[\"'`;]|\\$[^(]")

// validate checks what depends on several flags, or on the last value of one.
func (f *flags) validate() error {
	if err := imageSyntax.check("image", f.image); err != nil {
		return err
	}
	switch {
	case shellSyntax.MatchString(f.options.Command):
		return cli.Usagef("--command is not run by a shell, so it cannot contain quotes or $VARIABLE. Write $(POD_NAME) for the pod's name.")
	case f.snapshot != "" && f.mode != checkCluster:
		return cli.Usagef("--snapshot needs --check.")
	}
	return nil
}
