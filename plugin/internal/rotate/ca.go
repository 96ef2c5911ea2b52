package rotate

import (
	"context"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

const caHelp = `usage: kubectl usher rotate-ca trust|sign|finish [-n NAMESPACE] [FLAGS]

Replaces the CA that the chart has generated. Each phase restarts the pods one at a time, and
starts only when all of them run with the previous one. Repeat a phase to resume it.

phases:
  trust    create a new CA, and trust both
  sign     issue the members' certificates with the new CA
  finish   stop trusting the old CA

examples:
  kubectl usher rotate-ca trust -n prod
  kubectl usher rotate-ca sign -n prod
`

// CACommand describes `rotate-ca`.
func CACommand(env *command.Env) *command.Command {
	r := newRotation(env)
	return &command.Command{
		Name:    "rotate-ca",
		Summary: "replace the generated CA, in three phases",
		Help:    caHelp,
		Groups:  r.flags(),
		Operand: command.OneOperand("trust|sign|finish"),
		Run:     r.rotateCA,
	}
}

type phase struct {
	name   string
	effect string // what the user confirms
	advice string // what the user has to do before the next phase
	next   string
}

func phaseOf(operands []string) (phase, error) {
	switch name := strings.Join(operands, " "); name {
	case "trust":
		return phase{name: name, effect: "The members will also trust a new CA.", next: "sign",
			advice: "Give every client the new ca.crt, and restart those that read it only once."}, nil
	case "sign":
		return phase{name: name, effect: "A client that has not loaded the new ca.crt will be unable to connect.", next: "finish"}, nil
	case "finish":
		return phase{name: name, effect: "A client certificate of the old CA will be refused."}, nil
	}
	return phase{}, cli.Usagef("rotate-ca takes one phase: trust, sign or finish.")
}

func (r *rotation) rotateCA(ctx context.Context, operands []string) error {
	current, err := phaseOf(operands)
	if err != nil {
		return err
	}
	if err := r.find(ctx); err != nil {
		return err
	}
	if err := r.confirmRestarts(ctx, current.effect); err != nil {
		return err
	}
	done, err := r.rotateAndRestart(ctx, "ca-"+current.name)
	if err != nil {
		return err
	}
	r.Sayf("All pods run with the phase \"%s\".", current.name)
	if current.advice != "" {
		r.Say(current.advice)
	}
	if current.next != "" {
		r.Sayf("Next: %s", r.target.UsherSetCommand("rotate-ca", current.next))
	}
	r.SetResult(done.object)
	return nil
}
