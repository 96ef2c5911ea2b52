package rotate

import (
	"context"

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
