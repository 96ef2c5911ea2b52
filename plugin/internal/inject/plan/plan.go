// Package plan has the rules of `kubectl usher inject`. It finds the StatefulSets that run etcd, derives the agent's
// settings from etcd's, and refuses what it cannot know. It is pure: it does no I/O, and changes no document.
//
// No message quotes the value of a Secret.
package plan

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/inject/adoption"
	"etcd-usher/plugin/internal/inject/library"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/startup"
)

// AgentPort is the port of the agent's probes and status.
const AgentPort = 2383

// Options are the flags that say what the manifests do not.
type Options struct {
	Set            string // empty selects all
	Command        string // replaces etcd's command line; spaces separate the words
	ClientSecret   string
	PasswordSecret string // SECRET or SECRET:KEY
	RunAsUser      string // a number, or "assigned"
	Checked        []string
	Mounts         []MountOption
	Env            map[string]string // an empty value removes the agent's variable
	IsWithoutAgent bool              // only etcd's command is to change
	IsForCheck     bool              // omits the warnings about what --check verifies

	// Running has what --check has read, by the name of the StatefulSet. See Set.WantsRunning.
	Running map[string]Running
	// Saved is how the adoption file starts etcd, and may be nil. IsSavedStale means that the chart has changed since.
	Saved        *startup.Start
	IsSavedStale bool
	IsAdoption   bool // the pods get a cluster ID, and --check saves what it learns
}

// HasChecked is true if the user has passed --checked with this name.
func (o Options) HasChecked(what string) bool { return slices.Contains(o.Checked, what) }

// Result is the decision about all manifests. If it has Refusals, its Sets are incomplete, and must not be used.
type Result struct {
	Sets      []*Set
	Unchanged []string // a message for each StatefulSet that has the agent already
	Refusals  []string
}

// Set is the plan for one StatefulSet.
type Set struct {
	Document *manifest.Document
	Spec     manifest.StatefulSetSpec
	Etcd     Etcd
	Agent    Agent

	ServiceAccount string             // of the pods; empty if they need a new one
	Service        *manifest.Document // the headless Service; nil if it is not in the input
	// IngressPolicies have to admit the agents. If NeedsEgressPolicy is true, the input restricts the agents' connections.
	IngressPolicies   []*manifest.Document
	NeedsEgressPolicy bool

	Files     map[string]string // those that etcd's container mounts from the ConfigMaps of the input, by path
	Sources   []Source
	LosesData bool // the rollout discards each member's data, and the user has not confirmed that
	Notes     []string
	Warnings  []string

	// Start replaces the chart's script, for the adoption file. It is nil if the chart or --command starts etcd.
	Start        *startup.Start
	LearnedUser  string // a value for --run-as-user that only the running etcd has shown
	IsDataProven bool   // each running etcd uses the data directory

	// These are valid even after a refusal.
	WantsRunning  bool           // the decision needs Options.Running, or is more certain with it
	HidesSettings bool           // the container's command and variables lack settings of etcd
	Chart         adoption.Chart // how the manifests start etcd
}

// Pod returns the spec of the pods.
func (s *Set) Pod() manifest.Pod { return s.Spec.Template.Spec }

// ObjectName is the name of each object that is added.
func (s *Set) ObjectName() string { return s.Document.Name + "-usher" }

// Source is a field outside the pod's spec from which a setting was read.
type Source struct {
	Place manifest.Place
	Key   string
}

// Etcd describes etcd's container, and what changes in it.
type Etcd struct {
	manifest.Container
	Index int // among the pod's containers

	// Settings maps a variable such as ETCD_DATA_DIR to its text, also if etcd gets it as a flag. See settings.go.
	Settings map[string]string
	// CommandLine is as written in the container, unless IsReplaced. If LacksProgram is true, the image supplies that.
	CommandLine  []string
	IsReplaced   bool
	LacksProgram bool
	HasScript    bool              // the chart starts etcd through a script, so the image has a shell's usual programs
	Flags        map[string]Flag   // by the name of the variable
	NewVariables map[string]string // what the script or the configuration file has set; an empty value hides a variable
	NeedsPodIP   bool              // the container lacks the variable POD_IP, to which those refer

	Corrected         []string // the settings whose values have changed
	ReplacedVariables []string // --command has them as flags
	PasswordIndex     *int     // of ETCD_ROOT_PASSWORD in Env

	ClientPort   int
	OwnClientURL string // the first advertised URL that contains the pod's name; may be empty
}

// Flag says where a command line has the value of a flag.
type Flag struct {
	Index  int    // in CommandLine
	Prefix string // the part of that word before the value
}

// Agent has what the agent's container needs in addition to the library's defaults.
type Agent struct {
	library.Agent
	Mounts              []manifest.Mount
	Volumes             []corev1.Volume
	DataMount, WALMount manifest.Mount  // those of Mounts that contain the directories; zero if there is none
	Password            manifest.Object // the variable ETCDCTL_PASSWORD; may be nil
	Identity            manifest.Object // a part of a securityContext
}

// Make decides about all documents. An error means that the input is not suitable, and is a message without its period.
func Make(documents []*manifest.Document, options Options) (Result, error) {
	shared := &input{documents: documents, options: options}
	selected, unchanged, err := shared.selectSets()
	if err != nil {
		return Result{}, err
	}
	result := Result{Unchanged: unchanged}
	for _, each := range selected {
		each.decide()
		result.Sets = append(result.Sets, each.Set)
	}
	result.Refusals = distinct(shared.refusals)
	return result, shared.err
}

// input is what the StatefulSets of one run share.
type input struct {
	documents   []*manifest.Document
	options     Options
	refusals    []string
	copiedBytes int   // see mayCopy
	err         error // the first one; it voids the result
}

// decode fills a view of a document, which may be nil.
func (in *input) decode(document *manifest.Document, view any) {
	if document != nil {
		in.fail(document.Decode(view))
	}
}

func (in *input) fail(err error) {
	if in.err == nil {
		in.err = err
	}
}

// planner makes the plan for one StatefulSet.
type planner struct {
	*input
	*Set
	neighbors manifest.Neighbors
	labels    map[string]string // of the StatefulSet

	isAmbiguous    bool              // several containers have the same evidence of running etcd
	isUnreadable   bool              // see giveUp
	declared       map[string]string // the variables of etcd's container, as the chart has them
	variables      map[string]string // Etcd.Settings without the flags
	hiddenArgument string            // a word of the command line whose value is unknown
	reading        scriptReading     // see the method script
	chart          chartTraits
	authEnabledBy  string // a job or container that runs `auth enable`
}

func (p *planner) decide() {
	p.readSettings()
	p.describeChart()
	p.recognizeChart()
	p.chooseStart()
	p.refuseConflicts()
	p.applyChartRules()
	p.refuseOtherManagers()
	// A step may depend on the results of all earlier ones.
	for _, step := range []func(){
		p.correctPeerURL, p.deriveMember, p.judgeEphemeralData, p.refuseCleaners, p.correctClientURL, p.deriveClientAccess,
		p.deriveCredentials, p.addMountOptions, p.mountNamedFiles, p.warnOfClearText, p.deriveUser,
		p.planPermissions, p.planNetworkPolicies,
	} {
		if p.isUnreadable || p.err != nil {
			break
		}
		step()
	}
	// The Service does not depend on etcd's settings, so its refusal need not wait until those are known.
	if p.err == nil && objectName.MatchString(p.Spec.ServiceName) {
		p.planService()
	}
}

// refuse records a cause. The steps go on, so that the user sees all causes at once.
func (p *planner) refuse(format string, args ...any) {
	p.refusals = append(p.refusals, p.Document.Title()+": "+fmt.Sprintf(format, args...))
}

// giveUp is refuse if etcd's settings are unknown. The later steps would only report the consequences.
func (p *planner) giveUp(format string, args ...any) {
	p.refuse(format, args...)
	p.isUnreadable = true
}

// refuseUnlessChecked ends the message with the flag that waives it.
func (p *planner) refuseUnlessChecked(what, format string, args ...any) {
	if !p.options.HasChecked(what) {
		p.refuse("%s --checked=%s", fmt.Sprintf(format, args...), what)
	}
}

func (p *planner) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

// warn adds a line to the summary that --check prints too.
func (p *planner) warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// distinct keeps the first of equal items.
func distinct[T comparable](items []T) []T {
	seen := map[T]bool{}
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool {
		isRepeated := seen[item]
		seen[item] = true
		return isRepeated
	})
}

// mentions is true if any field of these values contains the text.
func mentions(text string, values ...any) bool {
	return strings.Contains(manifest.JSON(values...), text)
}
