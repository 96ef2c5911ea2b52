package values

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// copyGeneratedSecrets relies on the target's Job, which keeps a Secret that exists.
func (d *document) copyGeneratedSecrets() {
	for _, secret := range []struct{ flag, suffix, content string }{
		{"ca-secret", "-ca", "CA. Otherwise the target generates its own, which the source does not trust"},
		{"password-secret", "-auth", "password"},
		{"jwt-secret", "-jwt", "JWT key"},
		{"users", "-users", "passwords of the application users. Otherwise the target generates others, which etcd does not accept"},
	} {
		if d.generated(secret.flag) != "" {
			d.toCopy("the source's "+secret.content, secretCopy{d.set.Name + secret.suffix, d.targetName() + secret.suffix, true})
		}
	}
}

// listenerTLS is how the target gets the certificate of its client port or of its peer port.
type listenerTLS struct {
	values      string // one entry of the mapping `tls`, or nothing
	needsSecret bool   // the user has to create one for the target
	task        string
}

// listenerTLS takes the key in the values, the prefix of etcd's flags, and the generator's flag for the Secret.
func (f *facts) listenerTLS(key, prefix, generatorFlag string) listenerTLS {
	file := f.settings.Get(prefix + "cert-file")
	secret, clientCertAuth := f.secretOf(file), cmp.Or(f.settings.Get(prefix+"client-cert-auth"), "false")
	switch {
	case f.settings.Get(prefix+"auto-tls") == "true":
		return listenerTLS{task: fmt.Sprintf("tls.%s: the source uses self-signed certificates (--%sauto-tls), "+
			"which the target cannot verify. Give it certificates from a CA first", key, prefix)}
	case file == "":
		return listenerTLS{}
	case secret != "" && secret == f.generated(generatorFlag):
		fields := "enabled: true, clientCertAuth: " + clientCertAuth
		if name := f.settings.Get("peer-cert-allowed-cn"); key == "peer" && name != "" {
			fields += ", allowedCn: " + name
		}
		if name := f.settings.Get("peer-cert-allowed-hostname"); key == "peer" && name != "" {
			fields += ", allowedHostname: " + asText(name)
		}
		return listenerTLS{values: key + ": {" + fields + "}"}
	}
	found := listenerTLS{needsSecret: true}
	found.values = fmt.Sprintf("%s: {enabled: true, existingSecret: %s, clientCertAuth: %s}", key, cmp.Or(secret, "MAKE-ONE"), clientCertAuth)
	if secret == "" {
		found.task = fmt.Sprintf("tls.%s.existingSecret: the source's %s is not mounted from a Secret. "+
			"Create one with tls.crt, tls.key and ca.crt", key, file)
	}
	return found
}

func (d *document) tls() {
	client, peer := d.listenerTLS("client", "", "server-secret"), d.listenerTLS("peer", "peer-", "peer-secret")
	if client == (listenerTLS{}) && peer == (listenerTLS{}) {
		return
	}
	if client.needsSecret || peer.needsSecret {
		d.linef("# Create these Secrets for the target, from a CA that the source trusts. The certificates need the names that clients use today,")
		d.linef("# *.%s-headless.%s.svc.cluster.local, and the other names in docs/security.md.", d.targetName(), d.to.Namespace)
	}
	d.linef("tls:")
	if d.generated("ca-secret") != "" {
		d.linef("  generate: true")
		d.linef("  extraHosts: %s", quotedList(d.clientHosts()))
	}
	for _, listener := range []listenerTLS{client, peer} {
		if listener.values != "" {
			d.linef("  %s", listener.values)
		}
	}
	if strings.Contains(d.generated("publish"), `"caConfigMap"`) {
		d.linef("  publishCa: true")
	}
	d.tlsFileNames()
	d.caBundle()
	for _, listener := range []listenerTLS{client, peer} {
		if listener.task != "" {
			d.toDof("%s", listener.task)
		}
	}
}

func quotedList(items []string) string {
	quotedItems := make([]string, len(items))
	for i, item := range items {
		quotedItems[i] = quoted(item)
	}
	return "[" + strings.Join(quotedItems, ", ") + "]"
}

// tlsFileNames prefers the names for clients, because the chart uses the same ones for peers.
func (d *document) tlsFileNames() {
	for _, file := range []struct{ key, flag, byDefault string }{
		{"certFile", "cert-file", "tls.crt"}, {"keyFile", "key-file", "tls.key"}, {"caFile", "trusted-ca-file", "ca.crt"},
	} {
		name := afterLast(cmp.Or(d.settings.Get(file.flag), d.settings.Get("peer-"+file.flag)), "/")
		if name != "" && name != file.byDefault {
			d.linef("  %s: %s", file.key, name)
		}
	}
}

// caBundle finds the bundle at the end of a certificate's projected volume.
func (d *document) caBundle() {
	for _, volume := range d.pod().Volumes {
		parts := projectionOf(volume)
		if !d.isChart() || (volume.Name != "client-tls" && volume.Name != "peer-tls") || len(parts.secrets) == 0 {
			continue
		}
		kind, name := "secret", last(parts.secrets)
		if len(parts.configMaps) > 0 {
			kind, name = "configMap", last(parts.configMaps)
		}
		d.linef("  caBundle: {%s: %s, key: %s}   # the target's namespace needs this bundle too", kind, name, last(parts.keys))
		return
	}
}

func last(items []string) string {
	if len(items) == 0 {
		return ""
	}
	return items[len(items)-1]
}

// clientHosts returns the names that clients use for the source, except those of its pods and those that the chart adds
// anyway. The name of its client Service is also given in the target's namespace. The result is never nil.
func (f *facts) clientHosts() []string {
	headless, service := f.set.Spec.ServiceName+"."+f.from.Namespace, f.set.Name+"."+f.from.Namespace
	hosts := []string{}
	for host := range strings.SplitSeq(f.generated("hosts"), ",") {
		if slices.Contains([]string{"", "localhost", "127.0.0.1", "::1", f.set.Spec.ServiceName, headless}, host) ||
			strings.HasPrefix(strings.TrimPrefix(host, "*."), headless+".svc") {
			continue
		}
		if f.to.Namespace != f.from.Namespace && (host == service || strings.HasPrefix(host, service+".svc")) {
			hosts = append(hosts, f.set.Name+"."+f.to.Namespace+strings.TrimPrefix(host, service))
		}
		hosts = append(hosts, host)
	}
	return hosts
}

func (d *document) auth() {
	found := d.password()
	if found.secret == "" {
		if found.file != "" || d.isAuthEnabled {
			d.toDof("auth: etcd requires a password, but the source's pods mount no Secret with it. " +
				"Create one, and set auth.enabled, auth.user and auth.existingSecret")
		}
		return
	}
	fields := []string{"enabled: true", "user: " + cmp.Or(found.user, "root")}
	if found.secret == d.generated("password-secret") {
		fields = append(fields, "generatePassword: true")
	} else {
		fields = append(fields, "existingSecret: "+found.secret, "existingSecretKey: "+found.key)
		if !d.sharesNamespace() {
			d.toCopy("the Secret with the user's current password", secretCopy{name: found.secret, targetName: found.secret})
		}
	}
	if d.agentSetting("ENABLE_AUTH") == "true" {
		fields = append(fields, "autoEnable: true")
	}
	if d.isChart() {
		fields = append(fields, "jwt: {"+d.jwtFields()+"}")
	}
	if users := d.generated("users"); users != "" {
		fields = append(fields, "users: "+users)
	}
	d.linef("auth: {%s}", strings.Join(fields, ", "))
}

// jwtFields also adds the task to copy a key that is not generated. Members with another key, or with simple tokens,
// would reject the source's tokens.
func (d *document) jwtFields() string {
	if !d.hasChartJWT() {
		return "enabled: false"
	}
	ttl := "ttl: " + afterLast(d.settings.Get("auth-token"), "ttl=")
	if d.generated("jwt-secret") != "" {
		return "enabled: true, " + ttl
	}
	secret := d.targetName() + "-jwt"
	d.toCopy("the source's JWT key", secretCopy{d.secretOf(jwtKeyFile), secret, true})
	return "enabled: true, existingSecret: " + secret + ", " + ttl
}
