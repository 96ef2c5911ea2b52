package values

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/etcdflags"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/valuesfile"
)

// observer collects the facts. Its client prints no errors, because the file or a message reports each of them.
type observer struct {
	*facts
	client kubectl.Client
}

func (v *values) observe(ctx context.Context) (*facts, error) {
	client := v.Kubectl.In(v.from, v.fromNamespace)
	client.Errors = nil
	set, err := findSource(ctx, client, v.fromSet)
	if err != nil {
		return nil, err
	}
	o := observer{client: client, facts: &facts{
		source:    source{set: set, etcd: etcdContainer(set)},
		from:      v.Kubectl.In(v.from, set.Namespace),
		to:        v.Kubectl.In(v.to, cmp.Or(v.toNamespace, set.Namespace)),
		peerCIDRs: v.peerCIDRs,
		prepares:  v.prepares,
	}}
	if err := o.readSettings(ctx); err != nil {
		return nil, err
	}
	if err := o.refusePartialTLS(); err != nil {
		return nil, err
	}
	if err := o.readNeighbours(ctx); err != nil {
		return nil, err
	}
	if len(v.files) == 0 {
		err = o.readFirstPod(ctx)
	} else {
		err = o.readRelease(ctx, v.files)
	}
	// Some reads may fail, so an interruption could otherwise pass unnoticed.
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	if o.hasUserValues() && o.installedValues == nil {
		v.Warnf("not checked: whether %s runs with these values, because its Helm release cannot be read.", set.Name)
	}
	return o.facts, nil
}

func findSource(ctx context.Context, client kubectl.Client, name string) (*appsv1.StatefulSet, error) {
	sets, err := kubectl.List[appsv1.StatefulSet](ctx, client, "statefulsets")
	if err != nil {
		return nil, cli.Refusef("cannot list the StatefulSets in context %s: %s", client.Context, kubectl.LastErrorLine(err))
	}
	place := "namespace of context " + client.Context
	if namespace, err := client.EffectiveNamespace(ctx); err == nil {
		place = fmt.Sprintf("namespace %s of context %s", namespace, client.Context)
	}
	return chooseSource(sets, name, place)
}

// getIfAllowed is kubectl.Find for an object whose permission is optional. It records a missing one in the facts.
func getIfAllowed[T any](ctx context.Context, o observer, kind, name string) (*T, error) {
	object, err := kubectl.Find[T](ctx, o.client, strings.ToLower(kind), name)
	if kubectl.IsForbidden(err) {
		o.forbidden = append(o.forbidden, kind+" "+name)
	} else if err != nil {
		return nil, cli.Failf("cannot read the %s %s: %s", kind, name, kubectl.LastErrorLine(err))
	}
	return object, nil
}

func (o observer) readSettings(ctx context.Context) error {
	var configMaps []corev1.ConfigMap
	for _, name := range etcdflags.ConfigMapNames(o.etcd) {
		configMap, err := getIfAllowed[corev1.ConfigMap](ctx, o, "ConfigMap", name)
		if err != nil {
			return err
		}
		if configMap != nil {
			configMaps = append(configMaps, *configMap)
		}
	}
	o.settings = etcdflags.OfContainer(o.etcd, configMaps)
	return nil
}

// readNeighbours reads the objects that are named after the StatefulSet.
func (o observer) readNeighbours(ctx context.Context) error {
	var err error
	if o.isChart() {
		o.generator, err = kubectl.Find[batchv1.CronJob](ctx, o.client, "cronjob", o.set.Name+"-secrets")
		o.isGeneratorUnknown = err != nil
	}
	o.policy, err = kubectl.Find[networkingv1.NetworkPolicy](ctx, o.client, "networkpolicy", o.set.Name)
	o.isPolicyUnknown = err != nil
	if o.keepsFormerName, err = o.hasFormerService(ctx); err != nil {
		return err
	}
	if o.set.Name == o.set.Spec.ServiceName {
		return nil
	}
	o.clientService, err = getIfAllowed[corev1.Service](ctx, o, "Service", o.set.Name)
	return err
}

// hasFormerService looks for a Service that the target could not create, and that would be deleted with the source.
func (o observer) hasFormerService(ctx context.Context) (bool, error) {
	release := o.set.Annotations[releaseAnnotation]
	if release == "" || !o.sharesNamespace() || !strings.HasSuffix(o.set.Name, "-b") {
		return false, nil
	}
	service, err := getIfAllowed[corev1.Service](ctx, o, "Service", o.targetName())
	return service != nil && service.Annotations[releaseAnnotation] == release, err
}

var versionLine = regexp.MustCompile(`(?m)^etcd Version: *([0-9][0-9.]*)`)

// readFirstPod does not require that the pod runs, or that it has etcdctl.
func (o observer) readFirstPod(ctx context.Context) (err error) {
	o.runningVersion = firstGroup(versionLine, o.outputOf(ctx, "etcd", "--version"))
	if found := o.password(); found.secret == "" && found.file == "" {
		o.isAuthEnabled = strings.Contains(o.outputOf(ctx, "etcdctl", "auth", "status"), "Status: true")
	}
	if templates := o.set.Spec.VolumeClaimTemplates; len(templates) > 0 {
		o.claim, err = getIfAllowed[corev1.PersistentVolumeClaim](ctx, o, "PVC", templates[0].Name+"-"+o.podName(0))
	}
	return err
}

// outputOf runs a program beside etcd in the first pod. It returns nothing if that fails.
func (o observer) outputOf(ctx context.Context, words ...string) string {
	output, err := o.client.Quiet().Run(ctx, append([]string{"exec", o.podName(0), "-c", o.etcd.Name, "--"}, words...)...)
	if err != nil {
		return ""
	}
	return string(output)
}

func (o observer) readRelease(ctx context.Context, files []string) (err error) {
	if !o.isChart() {
		return cli.Refusef("--values is for a release of charts/etcd, and %s is from another chart. Omit that flag.", o.set.Name)
	}
	helm, err := findHelm()
	if err != nil {
		return err
	}
	if o.userValues, err = readFiles(files); err != nil {
		return err
	}
	if len(files) == 1 {
		if o.userText, err = valuesfile.ReadFile(files[0]); err != nil {
			return cli.Failf("cannot read the values in %s: %v", files[0], err)
		}
	}
	o.installedValues = readInstalled(ctx, helm, o.from, o.set.Annotations[releaseAnnotation])
	if !o.sharesNamespace() {
		name := truncated(o.set.Name, maxRestoreTestNameBytes) + "-restore-test"
		o.restoreTest, err = getIfAllowed[batchv1.CronJob](ctx, o, "CronJob", name)
	}
	return err
}
