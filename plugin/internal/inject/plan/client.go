package plan

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// The volume of --client-secret.
const (
	clientVolume    = "usher-client"
	clientDirectory = "/etc/etcd-usher/client"
)

var (
	reachableListener = regexp.MustCompile(`https?://(?:0\.0\.0\.0|\[::\]|\$\(POD_IP\))?:([0-9]+)`)
	wildcardHost      = regexp.MustCompile(`//(0\.0\.0\.0|\[::\])?:`)
	perPodURL         = regexp.MustCompile(`https?://[^,]*\$\(POD_(NAME|INDEX)\)[^,]*`)
	constantURL       = regexp.MustCompile(`https://[^,$]*:`)
	urlHost           = regexp.MustCompile(`^https?://([^:/]*).*`)
)

// deriveClientAccess tells the agent how it reaches its own member, and the others.
func (p *planner) deriveClientAccess() {
	listeners := p.requiredSetting("ETCD_LISTEN_CLIENT_URLS")
	listener, port := "", ""
	if match := reachableListener.FindStringSubmatch(listeners); match != nil {
		listener, port = match[0], match[1]
	} else {
		p.giveUp("ETCD_LISTEN_CLIENT_URLS is %q so the other pods cannot reach etcd. Add a URL such as http://0.0.0.0:2379", listeners)
	}
	if number, err := strconv.Atoi(port); err == nil {
		p.Etcd.ClientPort = number
	}
	p.Agent.LocalEndpoint = wildcardHost.ReplaceAllString(listener, "//127.0.0.1:")
	p.Agent.Endpoints = "dns:" + serviceHost(p.Spec.ServiceName, p.Agent.PeerURL) + ":" + port

	// A chart may also advertise its Service, which is not the URL of one member.
	advertised := p.requiredSetting(clientURLs)
	p.Etcd.OwnClientURL = perPodURL.FindString(advertised)
	if strings.Join(perPodURL.FindAllString(advertised, -1), ",") == advertised {
		p.Agent.ClientURL = advertised
	}
	switch {
	case strings.HasPrefix(listener, "https"):
		p.deriveTLS()
		p.Agent.ServerName = p.serverName(advertised)
	case p.options.ClientSecret != "":
		p.refuse("--client-secret was given, but etcd serves its clients without TLS")
	}
}

var domainAndPort = regexp.MustCompile(`^(\.[^:/,]*)?:`)

// serviceHost returns the name of the headless Service, with the domain that it has in the peer URL.
func serviceHost(service, peerURL string) string {
	// The name follows a reference to the pod, such as $(POD_NAME).
	for _, rest, found := strings.Cut(peerURL, ")."+service); found; _, rest, found = strings.Cut(rest, ")."+service) {
		if match := domainAndPort.FindStringSubmatch(rest); match != nil {
			return service + match[1]
		}
	}
	return service + ".$(POD_NAMESPACE).svc"
}

// serverName returns a name that is in the certificate of every member, or nothing.
func (p *planner) serverName(advertised string) string {
	switch {
	case strings.Contains(p.Etcd.Settings["ETCD_CERT_FILE"], "$("): // each pod has its own certificate
		return ""
	case slices.Contains(p.Etcd.Corrected, clientURLs): // the certificate was issued for the name that the chart advertises
		return "$(POD_NAME)"
	}
	return urlHost.ReplaceAllString(cmp.Or(p.Etcd.OwnClientURL, constantURL.FindString(advertised)), "${1}")
}

func (p *planner) deriveTLS() {
	secret := cmp.Or(p.options.ClientSecret, p.chart.clientSecret)
	if secret != "" {
		p.Agent.Cert, p.Agent.Key = clientDirectory+"/tls.crt", clientDirectory+"/tls.key"
		source := corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: secret}}
		p.Agent.addVolume(corev1.Volume{Name: clientVolume, VolumeSource: source}, clientDirectory, true)
		p.note("the client certificate comes from the Secret %s", secret)
	}
	switch {
	case p.Etcd.Settings["ETCD_CERT_FILE"] == "":
		p.refuse("etcd serves its clients with TLS, but has no --cert-file. With --auto-tls, each pod has its own CA, " +
			"so the agent cannot verify the other members. Give etcd a certificate")
	case p.Etcd.Settings["ETCD_TRUSTED_CA_FILE"] != "":
		p.Agent.CACert = p.fileOfEtcd("ETCD_TRUSTED_CA_FILE")
		if secret == "" {
			p.useGatewayCertificate()
		}
	case p.options.Env["USHER_CACERT"] != "":
	case secret != "":
		p.Agent.CACert = clientDirectory + "/ca.crt"
	default:
		p.refuse("etcd serves its clients with TLS, but names no CA that the agent could verify it with. " +
			"Pass --env=USHER_CACERT=PATH for a file in etcd's container, or --client-secret=SECRET for ca.crt, tls.crt and tls.key")
	}
}

// useGatewayCertificate gives the agent the certificate with which etcd's JSON gateway connects to etcd.
func (p *planner) useGatewayCertificate() {
	prefix := "ETCD_"
	if p.Etcd.Settings["ETCD_CLIENT_CERT_FILE"] != "" {
		prefix = "ETCD_CLIENT_"
	}
	p.Agent.Cert = p.fileOfEtcd(prefix + "CERT_FILE")
	p.Agent.Key = p.fileOfEtcd(prefix + "KEY_FILE")
}

// fileOfEtcd returns the path in a setting, and mounts it in the agent's container.
func (p *planner) fileOfEtcd(name string) string {
	file := p.requiredSetting(name)
	if !p.isUnreadable {
		p.mountFor(name, file)
	}
	return file
}
