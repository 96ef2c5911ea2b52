package main

import (
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/defrag"
	"etcd-usher/plugin/internal/verify"
	"etcd-usher/plugin/internal/version"
)

const header = `usage: kubectl usher COMMAND [FLAGS]

Operates etcd clusters that run with etcd-usher, and migrates them between StatefulSets and
Kubernetes clusters.
`

const footer = `examples:
  kubectl usher status -n prod
  kubectl usher snapshot save etcd.db -n prod
  kubectl usher migrate --from west --to east -n prod --dry-run

` + "`kubectl usher COMMAND --help`" + ` lists the flags of a command, with examples.
kubectl's global flags, such as -n, --context and --kubeconfig, are accepted anywhere after ` + "`usher`" + `.

--from names a snapshot in restore, changes and undelete. In values, migrate, names and hosts, it
names the kubectl context of the source.

exit codes:
  0    success
  1    failed, or not confirmed
  2    invalid usage
  3    refused; the message gives the cause
  4    timed out
  130  interrupted; the message says how to resume
`

func newProgram(env *command.Env) *command.Program {
	return &command.Program{Env: env, Header: header, Footer: footer, Sections: []command.Section{
		{Title: "inspection commands", Commands: []*command.Command{
			verify.Command(env),
			version.Command(env),
		}},
		{Title: "membership commands", Commands: []*command.Command{}},
		{Title: "setup and maintenance commands", Commands: []*command.Command{
			defrag.Command(env),
		}},
		{Title: "backup and recovery commands", Commands: []*command.Command{}},
		{Title: "migration commands", Commands: []*command.Command{}},
	}}
}
