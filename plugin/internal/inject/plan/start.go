package plan

// This file chooses the command line that the launcher starts. It must be etcd itself, with all of etcd's settings.

import (
	"maps"
	"path"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/inject/adoption"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/startup"
)

// describeChart records what a Fingerprint is made of.
func (p *planner) describeChart() {
	p.Chart = adoption.Chart{
		Set: p.Document.Name, Replicas: p.replicas(), Pod: p.Pod(), Container: p.Etcd.Container, ConfigMaps: map[string]manifest.Object{},
	}
	p.Files = p.filesOf(p.Etcd.Container, p.Pod(), "configmap/")
	for _, name := range p.Chart.ConfigMapNames() {
		// Helm 3 hides a hook from a post-renderer, which must get the same digests as the check.
		if document := p.neighbors["configmap/"+name]; document != nil && document.At("metadata", "annotations").Get("helm.sh/hook") == nil {
			p.Chart.ConfigMaps[name] = p.dataOf(document).Data
		}
	}
}

func (p *planner) replicas() int {
	if p.Spec.Replicas == nil {
		return 1
	}
	return *p.Spec.Replicas
}

// chooseStart prefers the user's word, which includes an adoption file that the chart still matches. Then come the
// running etcd, and the manifests.
//
// Without an adoption file, nothing that --check learns reaches the upgrade. So it then judges what the upgrade would do.
func (p *planner) chooseStart() {
	obstacle := p.obstacle()
	mayHideSettings := obstacle != "" || p.chart.isBitnami || p.mayHaveEntryScript() || p.Etcd.Settings[startup.DataDir] == ""
	p.Etcd.HasScript = p.chart.isBitnami || (p.mayHaveScript() && !p.options.HasChecked("entrypoint"))
	p.HidesSettings = obstacle != "" || p.Etcd.Settings[startup.DataDir] == ""
	p.WantsRunning = obstacle != "" || p.options.Command != "" || (p.options.IsAdoption && (mayHideSettings || p.hasUnknownUser()))
	switch {
	case p.options.Command != "":
		p.useCommand()
	case p.options.Saved != nil && !p.options.IsSavedStale:
		p.useSaved()
	case p.options.IsAdoption && mayHideSettings && len(p.running().Members) > 0:
		p.useRunning()
	case p.options.Saved != nil:
		p.useSaved()
	case p.options.IsAdoption && mayHideSettings && p.startOfInjected() != nil:
		p.useInjected()
	case obstacle != "":
		p.useScript(obstacle)
	}
}

// obstacle says why the container's command and variables are not all of etcd's settings, or returns nothing.
func (p *planner) obstacle() string {
	switch {
	case !p.Etcd.LacksProgram && path.Base(p.Etcd.CommandLine[0]) != "etcd":
		return `etcd is started by "` + p.Etcd.CommandLine[0] + `"`
	case p.mayHaveEntryScript() && !p.options.HasChecked("entrypoint"):
		return "the entry point of the image " + p.Etcd.Image + " may be a script"
	case p.Etcd.Settings[startup.ConfigFile] != "":
		return "etcd reads a configuration file, and then ignores the flags that the agent sets"
	case p.chart.isBitnami && p.hasBitnamiConfiguration():
		return "the image's scripts give etcd a configuration file, instead of variables such as those of extraEnvVars"
	case p.hiddenArgument != "":
		return "the value of etcd's argument " + p.hiddenArgument + " is not in the input"
	}
	return ""
}

func (p *planner) mayHaveEntryScript() bool {
	return len(p.Etcd.Command) == 0 && !p.chart.isBitnami && !p.hasOfficialImage()
}

// mayHaveScript is false if the container starts etcd itself.
func (p *planner) mayHaveScript() bool {
	if len(p.Etcd.Command) > 0 {
		return path.Base(p.Etcd.Command[0]) != "etcd"
	}
	return !p.hasOfficialImage() || (len(p.Etcd.Args) > 0 && !strings.HasPrefix(p.Etcd.Args[0], "-") && path.Base(p.Etcd.Args[0]) != "etcd")
}

func (p *planner) useCommand() {
	start := startup.ParseStart(p.options.Command)
	if len(start.Command) == 0 || path.Base(start.Command[0]) != "etcd" {
		p.giveUp("--command must begin with etcd's program, such as etcd or /usr/local/bin/etcd")
		return
	}
	for _, name := range slices.Sorted(maps.Keys(start.Variables)) {
		if secretValue.MatchString(start.Variables[name]) || (!startup.IsSetting(name) && start.Variables[name] != "") {
			p.giveUp("--command sets %s, which is no setting of etcd, or has a password. Set it in the chart", name)
			return
		}
	}
	p.replaceStart(start)
	switch {
	case strings.Contains(p.options.Command, unknown):
		p.giveUp("--command still has a mark such as $(?NAME). Replace each with its value, or delete it")
	case p.Etcd.Settings[startup.ConfigFile] != "":
		p.giveUp("etcd reads a configuration file, and then ignores the flags that the agent sets. " +
			"Remove --config-file and ETCD_CONFIG_FILE, and pass the file's settings as flags")
	case p.hiddenArgument != "":
		p.giveUp("the value of the argument %s of --command is not in the input", p.hiddenArgument)
	case p.chart.isBitnami && p.hasBitnamiConfiguration() && len(p.running().Members) == 0:
		p.giveUp("the image's scripts give etcd a configuration file. Move its settings to extraEnvVars, or run %s", adoptionCheck)
	default:
		p.compare("--command")
	}
}

func (p *planner) useSaved() {
	const subject = "the adoption file"
	switch p.replaceScript(*p.options.Saved); {
	case p.Etcd.Settings[startup.ConfigFile] != "":
		p.giveUp("with %s, etcd reads a configuration file, and then ignores the flags that the agent sets. "+
			"Write that file's settings into %[1]s", subject)
	case p.options.IsSavedStale:
		p.compare(subject)
	case p.running().Problem != "":
		p.warnOfUnreadPods(subject)
	default: // the script may differ, because the user may have edited the file
		p.compareWithPods(subject)
	}
}

// replaceStart makes etcd's settings those of `start`, and of the container's variables that it leaves.
func (p *planner) replaceStart(start startup.Start) {
	p.Etcd.IsReplaced, p.Etcd.NewVariables = true, start.Variables
	if _, isDefined := p.variables["POD_IP"]; !isDefined && mentions("$(POD_IP)", start) {
		p.variables["POD_IP"], p.Etcd.NeedsPodIP = "$(POD_IP)", true
	}
	for _, name := range slices.Sorted(maps.Keys(start.Variables)) {
		p.variables[name] = p.expand(start.Variables[name], p.variables)
		if mentions("$("+name+")", p.Etcd.Raw["env"], p.Etcd.Raw["volumeMounts"]) {
			p.refuse("etcd needs another value of the variable %s, but the container refers to it. Give it that value in the chart", name)
		}
	}
	p.readFlags(start.Command)
}

// guardScripts makes the patches fail if the chart changes a script or a configuration file that no longer takes effect.
func (p *planner) guardScripts() {
	for _, name := range slices.Sorted(maps.Keys(p.Chart.ConfigMaps)) {
		for _, key := range slices.Sorted(maps.Keys(p.Chart.ConfigMaps[name])) {
			if !IsOverridden(key) {
				p.Sources = append(p.Sources, Source{p.neighbors["configmap/"+name].At("data"), key})
			}
		}
	}
	if len(p.Pod().InitContainers) > 0 {
		p.Sources = append(p.Sources, Source{p.Document.At("spec", "template", "spec"), "initContainers"})
	}
}
