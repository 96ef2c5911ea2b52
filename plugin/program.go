package main

import (
	"etcd-usher/plugin/internal/approve"
	"etcd-usher/plugin/internal/archives"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/defrag"
	"etcd-usher/plugin/internal/deletesource"
	"etcd-usher/plugin/internal/explain"
	"etcd-usher/plugin/internal/grow"
	"etcd-usher/plugin/internal/history"
	"etcd-usher/plugin/internal/hosts"
	"etcd-usher/plugin/internal/inject"
	"etcd-usher/plugin/internal/mergevalues"
	"etcd-usher/plugin/internal/migrate"
	"etcd-usher/plugin/internal/names"
	"etcd-usher/plugin/internal/removemember"
	"etcd-usher/plugin/internal/replace"
	"etcd-usher/plugin/internal/report"
	"etcd-usher/plugin/internal/restore"
	"etcd-usher/plugin/internal/rotate"
	"etcd-usher/plugin/internal/snapshot"
	"etcd-usher/plugin/internal/status"
	"etcd-usher/plugin/internal/values"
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

--from names a snapshot in restore, changes and undelete. In the migration commands, it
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
			status.Command(env),
			explain.Command(env),
			report.Command(env),
			verify.Command(env),
			version.Command(env),
		}},
		{Title: "membership commands", Commands: []*command.Command{
			replace.Command(env),
			removemember.Command(env),
			approve.Command(env),
		}},
		{Title: "setup and maintenance commands", Commands: []*command.Command{
			inject.Command(env),
			mergevalues.Command(env),
			defrag.Command(env),
			grow.Command(env),
			rotate.CACommand(env),
			rotate.PasswordCommand(env),
		}},
		{Title: "backup and recovery commands", Commands: []*command.Command{
			snapshot.Command(env),
			history.ChangesCommand(env),
			history.UndeleteCommand(env),
			restore.Command(env),
			restore.RescueCommand(env),
			archives.Command(env),
		}},
		{Title: "migration commands", Commands: []*command.Command{
			values.Command(env),
			migrate.Command(env),
			deletesource.Command(env),
			names.Command(env),
			hosts.Command(env),
		}},
	}}
}
