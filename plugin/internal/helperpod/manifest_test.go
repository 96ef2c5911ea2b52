package helperpod

import (
	"reflect"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

const exampleSet = `
metadata: {name: db}
spec:
  serviceName: db-peers
  volumeClaimTemplates: [{metadata: {name: data}}]
  template:
    metadata:
      labels: {app: db}
      annotations: {sidecar.istio.io/inject: "false", prometheus.io/scrape: "true"}
    spec:
      serviceAccountName: db
      dnsPolicy: None
      dnsConfig: {searches: [example]}
      hostAliases: [{ip: 192.0.2.1, hostnames: [far]}]
      securityContext: {fsGroup: 1000}
      imagePullSecrets: [{name: registry}]
      nodeSelector: {disk: fast}
      tolerations: [{key: dedicated}]
      affinity: {podAntiAffinity: {}}
      volumes:
      - {name: data, hostPath: {path: /data}}
      - {name: peer-tls, projected: {}}
      - {name: password, secret: {secretName: password}}
      - {name: settings, configMap: {name: settings}}
      initContainers:
      - name: usher
        image: usher:1
        imagePullPolicy: Never
        args: [sidecar]
        restartPolicy: Always
        livenessProbe: {tcpSocket: {port: 2383}}
        securityContext: {runAsUser: 1000}
        resources: {limits: {memory: 64Mi}}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: USHER_NAME, value: $(POD_NAME)}
        volumeMounts: [{name: data, mountPath: /data}, {name: password, mountPath: /password}]
      containers:
      - name: etcd
        volumeMounts: [{name: peer-tls, mountPath: /peer}, {name: password, mountPath: /password}, {name: settings, mountPath: /settings}]
`

const firstMemberPod = `
apiVersion: v1
kind: Pod
metadata:
  name: db-errand
  labels: {app: db}
  annotations: {sidecar.istio.io/inject: "false"}
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 7200
  hostname: db-0
  subdomain: db-peers
  readinessGates: [{conditionType: etcd-usher.io/never}]
  enableServiceLinks: false
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  serviceAccountName: db
  dnsPolicy: None
  dnsConfig: {searches: [example]}
  hostAliases: [{ip: 192.0.2.1, hostnames: [far]}]
  securityContext: {fsGroup: 1000}
  imagePullSecrets: [{name: registry}]
  nodeSelector: {disk: fast}
  tolerations: [{key: dedicated}]
  volumes:
  - {name: peer-tls, projected: {}}
  - {name: password, secret: {secretName: password}}
  - {name: settings, configMap: {name: settings}}
  - {name: data, emptyDir: {}}
  containers:
  - name: usher
    command: [etcd-usher, errand]
    image: usher:1
    imagePullPolicy: Never
    securityContext: {runAsUser: 1000}
    resources: {limits: {memory: 64Mi}}
    env: [{name: POD_NAME, value: db-0}, {name: USHER_NAME, value: $(POD_NAME)}]
    volumeMounts: [{name: data, mountPath: /data}, {name: password, mountPath: /password}]
`

func decode[T any](t *testing.T, text string) *T {
	t.Helper()
	var object T
	if err := yaml.UnmarshalStrict([]byte(text), &object); err != nil {
		t.Fatal(err)
	}
	return &object
}

func expectPod(t *testing.T, got *corev1.Pod, err error, want *corev1.Pod) {
	t.Helper()
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v (error: %v)\nwant %v", got, err, want)
	}
}

func TestThePodTakesThePlaceOfTheFirstMember(t *testing.T) {
	pod, err := AsFirstMember(decode[appsv1.StatefulSet](t, exampleSet))
	expectPod(t, pod, err, decode[corev1.Pod](t, firstMemberPod))
}

func TestThePodOfAMigrationAlsoHasTheSecretsOfEtcd(t *testing.T) {
	want := decode[corev1.Pod](t, firstMemberPod)
	want.Labels["statefulset.kubernetes.io/pod-name"], want.Spec.NodeName = "db-0", "node-1"
	container := &want.Spec.Containers[0]
	container.VolumeMounts = append(container.VolumeMounts, corev1.VolumeMount{Name: "peer-tls", MountPath: "/peer"})

	set := decode[appsv1.StatefulSet](t, exampleSet)
	pod, err := ForMigration(set, "node-1")
	expectPod(t, pod, err, want)
	if !reflect.DeepEqual(set, decode[appsv1.StatefulSet](t, exampleSet)) {
		t.Errorf("the StatefulSet was changed: %v", set)
	}
}

func TestAPodFromATemplateHasNoNameOfAMember(t *testing.T) {
	pod, err := FromTemplate("db", &decode[appsv1.StatefulSet](t, exampleSet).Spec.Template)
	if err != nil || pod.Spec.Hostname != "" || pod.Spec.Subdomain != "" || pod.Spec.Containers[0].Env[0].Value != "" {
		t.Errorf("got %v, %v", pod, err)
	}
}

func TestAStatefulSetWithoutTheAgentHasNoHelperPod(t *testing.T) {
	set := decode[appsv1.StatefulSet](t, exampleSet)
	set.Spec.Template.Spec.InitContainers = nil
	if pod, err := ForMigration(set, ""); err == nil {
		t.Errorf("got %v", pod)
	}
}

func TestOnlyTheAnnotationsOfAServiceMeshAreKept(t *testing.T) {
	for key, want := range map[string]bool{
		"linkerd.io/inject":                            true,
		"consul.hashicorp.com/connect-inject":          true,
		"kuma.io/sidecar-injection":                    true,
		"traffic.sidecar.istio.io/excludeInboundPorts": true,
		"config.linkerd.io/skip-outbound-ports":        true,
		"config.linkerd.io/opaque-ports":               false,
		"vault.hashicorp.com/agent-inject":             false,
		"cni.projectcalico.org/ipAddrs":                false,
		"kubectl.kubernetes.io/default-container":      false,
		"inject":          false,
		"traffic.example": false,
	} {
		if _, got := meshAnnotations(map[string]string{key: "x"})[key]; got != want {
			t.Errorf("%s: kept is %v", key, got)
		}
	}
}
