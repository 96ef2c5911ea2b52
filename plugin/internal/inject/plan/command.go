package plan

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

const commandAdvice = "Pass etcd's command line with --command='etcd --name=$(POD_NAME) ...', " +
	"without --initial-cluster and --initial-cluster-state"

// refuseOtherCommands requires a command line that the launcher can start itself, and that has all of etcd's settings.
func (p *planner) refuseOtherCommands() {
	first := ""
	if len(p.Etcd.CommandLine) > 0 {
		first = p.Etcd.CommandLine[0]
	}
	p.Etcd.LacksProgram = first == "" || strings.HasPrefix(first, "-")
	isReplaced, isEtcd := p.options.Command != "", path.Base(first) == "etcd"
	switch {
	case isReplaced && !isEtcd:
		p.giveUp("--command must begin with etcd's program, such as etcd or /usr/local/bin/etcd")
	case !isEtcd && !p.Etcd.LacksProgram:
		p.giveUp("etcd is started by %q so its settings are unknown. %s", first, commandAdvice)
	case len(p.Etcd.Command) == 0 && !isReplaced && !p.chart.isBitnami && !p.hasOfficialImage():
		p.refuseUnlessChecked("entrypoint", "the entry point of the image %s may be a script. %s. If the image only runs `etcd`, pass",
			p.Etcd.Image, commandAdvice)
	}
	if isReplaced {
		script := p.startScript()
		p.refuseLostFlags(script)
		p.refuseMovedDirectory("data-dir", script)
		p.refuseMovedDirectory("wal-dir", script)
	}
	if p.Etcd.Settings["ETCD_CONFIG_FILE"] != "" {
		p.giveUp("etcd reads a configuration file, and then ignores the flags that the agent sets. " +
			"Move its settings to variables, or pass them as flags with --command='etcd ...'")
	}
	if p.hiddenArgument != "" {
		p.giveUp("the value of etcd's argument %s is not in the input. %s", p.hiddenArgument, commandAdvice)
	}
}

var (
	etcdInScript     = regexp.MustCompile(`(?m)(^\s*|\bexec +|bin/)etcd +-[^\n;|&]*`)
	exportedSetting  = regexp.MustCompile(`\bexport +(ETCD_\w+)`)
	configurationKey = regexp.MustCompile(`(?m)^([a-z][a-z0-9-]*): +\S`)
	longFlag         = regexp.MustCompile(`\s(--[a-z][a-z0-9-]*)`)
)

// presentFlags returns, as flags without values, the settings of a command, of its script, and of a configuration file.
func presentFlags(words []string, script string) []string {
	parts := slices.Concat(words, etcdInScript.FindAllString(script, -1))
	for _, match := range exportedSetting.FindAllStringSubmatch(script, -1) {
		parts = append(parts, flagOf(match[1]))
	}
	if strings.Contains(script, "-config-file") {
		for _, match := range configurationKey.FindAllStringSubmatch(script, -1) {
			parts = append(parts, "--"+match[1])
		}
	}
	var flags []string
	for _, match := range longFlag.FindAllStringSubmatch(" "+strings.Join(parts, " "), -1) {
		flags = append(flags, match[1])
	}
	return distinct(flags)
}

// refuseLostFlags notices a flag that the user has not repeated in --command, such as the quota. etcd would start
// without it, and report no error.
func (p *planner) refuseLostFlags(script string) {
	lost := slices.DeleteFunc(presentFlags(p.Etcd.Words(), script), func(flag string) bool {
		name := VariableOf(strings.TrimPrefix(flag, "--"))
		return p.hasSetting(name) || IsOverridden(name) || name == "ETCD_CONFIG_FILE"
	})
	if len(lost) > 0 {
		p.refuseUnlessChecked("flags", "--command lacks these flags of the present command: %s. Add them. If etcd does not need them, pass",
			strings.Join(lost, " "))
	}
}

// refuseMovedDirectory compares a directory of --command with the present one. In another directory, etcd would find no
// data, and a single member would start an empty cluster.
func (p *planner) refuseMovedDirectory(flag, script string) {
	wanted, present := p.Etcd.Settings[VariableOf(flag)], p.presentDirectories(flag, script)
	isComputed := func(directory string) bool {
		return strings.Contains(directory, unknown) || strings.Contains(directory, "`")
	}
	switch {
	case wanted == "" || slices.Contains(present, path.Clean(wanted)):
	case len(present) > 0 && !slices.ContainsFunc(present, isComputed):
		p.refuseUnlessChecked(flag, "with --command, etcd's --%s is %s, but the chart uses %s. etcd would not find its data. "+
			"Correct the path. For a new cluster, pass", flag, wanted, strings.Join(present, " or "))
	case !p.options.IsForCheck:
		p.warn("the input does not show that etcd uses %s now. "+
			"With another path, a single member starts an empty cluster. --check looks for the data there", wanted)
	}
}

var shellVariable = regexp.MustCompile(`\$\{?(\w+)\}?`)

// presentDirectories returns each path that the container's variables or its script give for this flag.
func (p *planner) presentDirectories(flag, script string) []string {
	var directories []string
	if variable := p.variables[VariableOf(flag)]; variable != "" {
		directories = append(directories, path.Clean(variable))
	}
	known := maps.Clone(p.variables)
	known["HOSTNAME"], known["hostname"] = "$(POD_NAME)", "$(POD_NAME)"
	assignment := regexp.MustCompile(`(?:` + flag + `|` + VariableOf(flag) + `)[=: ] *([/$][^\s;]*)`)
	for _, match := range assignment.FindAllStringSubmatch(script, -1) {
		directories = append(directories, path.Clean(p.expand(shellVariable.ReplaceAllString(match[1], "$$(${1})"), known)))
	}
	return distinct(directories)
}
