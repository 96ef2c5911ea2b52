package restore

import (
	"regexp"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

// action is a flag with which the command restores no data itself.
type action string

const (
	noAction     action = ""
	actionJoin   action = "--join"
	actionWait   action = "--wait"
	actionCancel action = "--cancel"
)

// goneList has the words of --gone: names of pods, or anything else by which the agent identifies a member. A pod in it
// may still respond, but is not used.
type goneList []string

func (g goneList) has(pod string) bool { return slices.Contains(g, pod) }

func (g goneList) String() string { return strings.Join(g, ",") }

// flags returns the agent's flag for the list, if it is not empty.
func (g goneList) flags() []string {
	if len(g) == 0 {
		return nil
	}
	return []string{"--gone=" + g.String()}
}

// adviceFor is the next step if a pod cannot be reached. One failed call does not show that its data is lost.
func (g goneList) adviceFor(pod string) string {
	return "Check that pod, and run the command again. If it cannot come back, continue without it and its data: add --gone=" +
		append(slices.Clone(g), pod).String()
}

// usable returns the pods that are not in the list.
func (g goneList) usable(pods []string) []string { return slices.DeleteFunc(slices.Clone(pods), g.has) }

// options are the flags of both commands.
type options struct {
	isRescue       bool
	source         string // --from
	backup         backup.Options
	gone           goneList
	actions        []action // checkCombination allows at most one
	joinedID       string   // the value of --join
	allowsOlder    bool
	resetsPassword bool
	isAgain        bool
}

func (o *options) sourceFlags() []command.Flag {
	return []command.Flag{
		{Name: "from", Value: command.Snapshot, Set: command.StoreText(&o.source),
			Help: "the snapshot to restore; --context selects the Kubernetes cluster"},
		o.backup.ToRevisionFlag(),
		o.backup.ToTimeFlag(),
		o.backup.FromClusterFlag(),
		o.backup.DecryptionKeyFlag(),
	}
}

func (o *options) sharedFlags(env *command.Env) []command.Flag {
	return []command.Flag{
		{Name: "gone", Value: command.Pod + ",...", Set: o.addGone, Help: "do not wait for these pods, and do not use them"},
		{Name: "allow-older", Set: command.StoreTrue(&o.allowsOlder), Help: "during an outage, accept a source that is not the newest"},
		{Name: "reset-root-password", Set: command.StoreTrue(&o.resetsPassword),
			Help: "set root's password in the restored data to that of the Secret"},
		{Name: "again", Set: command.StoreTrue(&o.isAgain), Help: "restore even if this cluster was restored from the same source"},
		{Name: "join", Value: "CLUSTER_ID", IsValueOptional: true, Set: o.setJoin,
			Help: "stop this site, and join the cluster that another site restores,\nor the cluster with this ID"},
		{Name: "wait", Set: o.addAction(actionWait), Help: "follow a restore that was requested earlier, and verify it"},
		{Name: "cancel", Set: o.addAction(actionCancel), Help: "cancel a restore while its members are still stopping"},
		env.YesFlag("do not ask for confirmation"),
		env.DryRunFlag("run all checks, and change nothing"),
	}
}

func (o *options) addGone(value string) error {
	if value != "" {
		o.gone = append(o.gone, strings.Split(value, ",")...)
	}
	return nil
}

func (o *options) addAction(added action) func(string) error {
	return func(string) error {
		o.actions = append(o.actions, added)
		return nil
	}
}

// clusterID needs two digits, because an agent whose --join takes no ID would read 0 or 1 as false or true.
var clusterID = regexp.MustCompile(`^[0-9a-fA-F]{2,16}$`)

func (o *options) setJoin(value string) error {
	if value != command.Alone {
		if !clusterID.MatchString(value) {
			return cli.Usagef("--join: \"%s\" is not a cluster ID, which has up to 16 hexadecimal digits.", value)
		}
		o.joinedID = value
	}
	o.actions = append(o.actions, actionJoin)
	return nil
}

func (o *options) action() action {
	if len(o.actions) == 0 {
		return noAction
	}
	return o.actions[0]
}

func (o *options) operandHint(word string) string {
	looksLikeSnapshot := len(o.gone) == 0 || backup.IsRegularFile(word) || strings.ContainsAny(word, ":/.")
	switch {
	case slices.Equal(o.actions, []action{actionJoin}) && o.joinedID == "":
		return "To name the cluster, use --join=" + cli.ShellWords(word) + "."
	case o.source == "" && o.action() == noAction && looksLikeSnapshot:
		return "To restore that snapshot, use `kubectl usher restore --from " + cli.ShellWords(word) + "`."
	}
	return ""
}

func (o *options) checkCombination() error {
	hasSource, hasAction := o.source != "", o.action() != noAction
	switch {
	case !hasSource && !hasAction && !o.isRescue:
		return cli.Exitf(cli.Usage, "--from is required: a local file, s3://BUCKET/PREFIX, or file:/PATH in the pods")
	case (hasSource && hasAction) || len(o.actions) > 1:
		return cli.Exitf(cli.Usage, "use only one of --from, --join, --wait and --cancel")
	case o.resetsPassword && hasAction:
		return cli.Exitf(cli.Usage, "--reset-root-password cannot be combined with %s, which restores no data itself", o.action())
	case o.backup.GivenFlag() != "" && !hasSource:
		return cli.Exitf(cli.Usage, "%s cannot be combined with %s, which reads no backup. Give it to the command with --from",
			o.backup.GivenFlag(), o.action())
	}
	return nil
}

// isInPods is true for a source that the pods read themselves. Their working directory is unknown, so a path is absolute.
func isInPods(source string) bool { return backup.IsS3(source) || strings.HasPrefix(source, "file:/") }

func (o *options) checkSource() error {
	if o.source == "" || isInPods(o.source) || backup.IsRegularFile(o.source) {
		return nil
	}
	return cli.Exitf(cli.Usage, "%s: no such file. Specify a local snapshot file, s3://BUCKET/PREFIX, or file:/PATH in the pods", o.source)
}

// localFileHint is for a refused source that the user may have meant as a file on this machine. It is otherwise empty.
func localFileHint(source string) string {
	if path, isPodPath := strings.CutPrefix(source, "file:"); isPodPath && backup.IsRegularFile(path) {
		return `To restore the local file of that name, omit "file:".`
	}
	return ""
}

// consentFlags are the agent's flags with which the user accepts a risk.
func (o *options) consentFlags() []string {
	var flags []string
	if o.allowsOlder {
		flags = append(flags, "--allow-older")
	}
	if o.isAgain {
		flags = append(flags, "--again")
	}
	if o.resetsPassword {
		flags = append(flags, "--reset-root-password")
	}
	return flags
}

// modeFlag is the agent's flag for a command without --from.
func (o *options) modeFlag() string {
	switch {
	case o.action() == noAction:
		return fromVolumeFlag
	case o.joinedID != "":
		return string(actionJoin) + "=" + o.joinedID
	}
	return string(o.action())
}

// newerFlag returns a given flag that the old restore method lacks, or nothing.
func (o *options) newerFlag() string {
	switch {
	case o.action() != noAction:
		return string(o.action())
	case o.resetsPassword:
		return "--reset-root-password"
	}
	return o.backup.GivenFlag()
}
