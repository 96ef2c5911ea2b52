package plan

import (
	"cmp"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/inject/manifest"
)

const (
	rootPassword     = "ETCD_ROOT_PASSWORD"
	rootPasswordFile = "ETCD_ROOT_PASSWORD_FILE"
)

// deriveCredentials gives the agent the password of root, if the chart or the user names one.
func (p *planner) deriveCredentials() {
	password := p.passwordOfChart()
	if p.options.PasswordSecret != "" {
		name, key, _ := strings.Cut(p.options.PasswordSecret, ":")
		password = manifest.Object{"valueFrom": corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{
			Name: name, Key: cmp.Or(key, "password"),
		}}}
	}
	switch text, _ := password["value"].(string); {
	case strings.Contains(text, unknown):
		p.refuse("%s refers to another variable. Name its Secret with --password-secret=SECRET:KEY", rootPassword)
	case password != nil:
		password["name"] = "ETCDCTL_PASSWORD"
		p.Agent.User, p.Agent.Password = "root", password
	case p.Etcd.Settings[rootPasswordFile] != "":
		p.Agent.User, p.Agent.PasswordFile = "root", p.requiredSetting(rootPasswordFile)
		p.mountFor(rootPasswordFile, p.Agent.PasswordFile)
	}
	p.refuseLoggedPassword()
	p.refuseMissingCredentials()
	if _, isChosen := p.options.Env["USHER_ENABLE_AUTH"]; p.chart.enablesAuth && p.Agent.User != "" && !isChosen {
		p.Agent.EnableAuth = true
		p.note("the agent enables authentication if it is disabled, because the image's scripts no longer run")
	}
}

// passwordOfChart returns a copy of etcd's variable with the password, or nil. It also records where that variable is.
func (p *planner) passwordOfChart() manifest.Object {
	var password manifest.Object
	for i, variable := range p.Etcd.Env {
		if variable.Name != rootPassword {
			continue
		}
		p.Etcd.PasswordIndex = new(i)
		switch {
		case p.isEmptyVariable(variable.EnvVar):
			password = nil
		case variable.Value != "":
			password = manifest.Object{"value": p.Etcd.Settings[rootPassword]}
		default:
			password = maps.Clone(variable.Raw)
		}
	}
	return password
}

// isEmptyVariable is true only if the input proves it.
func (p *planner) isEmptyVariable(variable corev1.EnvVar) bool {
	if variable.ValueFrom == nil {
		return variable.Value == ""
	}
	selector := variable.ValueFrom.SecretKeyRef
	if selector == nil {
		return false
	}
	secret := p.neighbors["secret/"+selector.Name]
	data := p.dataOf(secret)
	field, values := "data", data.Data
	if _, overrides := data.StringData[selector.Key]; overrides {
		field, values = "stringData", data.StringData
	}
	if value, found := values[selector.Key]; !found || !manifest.IsEmpty(value) {
		return false
	}
	p.Sources = append(p.Sources, Source{secret.At(field), selector.Key})
	return true
}

// refuseLoggedPassword refuses a password that cannot be removed from etcd's container.
func (p *planner) refuseLoggedPassword() {
	etcd := p.Etcd
	switch {
	case p.hasSetting(rootPassword) && etcd.PasswordIndex == nil:
		p.refuse("%s reaches etcd through envFrom, and etcd logs unknown variables with their values. Give it in `env` instead", rootPassword)
	case mentions("$("+rootPassword+")", etcd.CommandLine, etcd.Raw["env"], etcd.Raw["volumeMounts"], etcd.Lifecycle.PostStart.Raw):
		p.refuse("etcd would log %s, but it cannot be removed, because the container refers to it. "+
			"Give the variable another name, and pass --password-secret=SECRET:KEY", rootPassword)
	}
}

func (p *planner) refuseMissingCredentials() {
	evidence := p.authEnabledBy
	switch {
	case p.hasSetting("ETCDCTL_USER"):
		evidence = "ETCDCTL_USER"
	case p.hasSetting("ETCD_AUTH_TOKEN") && !p.chart.isBitnami: // that chart sets it even without authentication
		evidence = "ETCD_AUTH_TOKEN"
	}
	hasCredentials := cmp.Or(p.Agent.User, p.options.Env["USHER_USER"], p.options.ClientSecret, p.chart.clientSecret) != ""
	if evidence != "" && !hasCredentials {
		p.refuseUnlessChecked("auth", "%s suggests that authentication is enabled, but the agent has no credentials. "+
			"Pass --password-secret=SECRET:KEY or --client-secret=SECRET. If it needs none, pass", evidence)
	}
}
