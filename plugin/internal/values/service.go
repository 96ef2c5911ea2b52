package values

import "fmt"

// The chart expands these templates in extraObjects.
const (
	nameTemplate     = `{{ include "etcd.name" . }}`
	instanceTemplate = `{{ .Release.Name }}`
)

// clientPort returns the first port of the source's client Service, or 0.
func (f *facts) clientPort() int32 {
	if f.clientService == nil || len(f.clientService.Spec.Ports) == 0 {
		return 0
	}
	return f.clientService.Spec.Ports[0].Port
}

// formerNameValues returns the extraObjects with a Service that gives the target the name of the source's client
// Service. It returns nothing if the source has no such Service, or if that name is taken.
func (f *facts) formerNameValues() string {
	if f.clientPort() == 0 || f.sharesNamespace() {
		return ""
	}
	return fmt.Sprintf(`extraObjects:
  - {apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {ports: [{name: client, port: %d, targetPort: client}],
      selector: {app.kubernetes.io/name: '%s', app.kubernetes.io/instance: '%s', app.kubernetes.io/component: etcd}}}`,
		f.set.Name, f.clientPort(), nameTemplate, instanceTemplate)
}

func (d *document) formerName() {
	switch values := d.formerNameValues(); {
	case values != "":
		d.linef("# The target's Service is %s. This second Service lets clients keep using the name %s.", d.targetName(), d.set.Name)
		d.linef("%s", values)
	case d.clientPort() != 0:
		d.linef("# The target's Service is %s. The Service %s belongs to the source.", d.targetName(), d.set.Name)
	}
}
