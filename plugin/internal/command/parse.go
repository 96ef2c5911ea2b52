package command

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"etcd-usher/plugin/internal/cli"
)

// Run parses the words after `kubectl usher`, runs the command, and returns the exit code.
func (p *Program) Run(words []string) cli.Code {
	p.Env.Typed = words
	command, operands, err := p.parse(words)
	if err != nil || command == nil {
		return p.Env.Report(err).Code
	}
	return p.Env.Session.Run(func(ctx context.Context) error { return command.Run(ctx, operands) })
}

// parse returns no command if it has printed a help.
func (p *Program) parse(words []string) (*Command, []string, error) {
	wantsHelp := asksForHelp(words)
	if len(words) > 0 && words[0] == "help" {
		words = words[1:]
	}
	if slices.Equal(words, []string{"--version"}) {
		words = []string{"version", "--client"}
	}
	name, rest, hasCommand := p.cutCommand(words)
	if !hasCommand && wantsHelp {
		return nil, nil, writeText(p.Env.Out(), p.help())
	}
	if !hasCommand {
		return nil, nil, errors.Join(writeText(p.Env.Err(), p.help()), cli.Exitf(cli.Usage, "no command was given"))
	}
	command := p.lookUp(name)
	if command == nil {
		return nil, nil, p.unknownCommand(name)
	}
	if wantsHelp || (len(rest) > 0 && rest[0] == "help") {
		return nil, nil, writeText(p.Env.Out(), command.help())
	}
	operands, err := p.parseFlags(command, rest)
	return command, operands, err
}

func writeText(out io.Writer, text string) error {
	_, err := io.WriteString(out, text)
	return err
}

func asksForHelp(words []string) bool {
	if end := slices.Index(words, "--"); end >= 0 {
		words = words[:end]
	}
	return slices.Index(words, "help") == 0 || slices.Contains(words, "-h") || slices.Contains(words, "--help")
}

// cutCommand takes out the first word that is neither a flag nor its value. kubectl's users put flags anywhere.
func (p *Program) cutCommand(words []string) (name string, rest []string, found bool) {
	flags := p.allFlagsOf(p.commands()...)
	for i := 0; i < len(words); i++ {
		if !isFlag(words[i]) {
			return words[i], slices.Concat(words[:i], words[i+1:]), true
		}
		if takesNextWord(words[i], flags) {
			i++
		}
	}
	return "", words, false
}

func (p *Program) unknownCommand(word string) error {
	meant := word
	var names, aliases []string
	for _, command := range p.commands() {
		names, aliases = append(names, command.Name), append(aliases, command.Aliases...)
		if slices.Contains(command.Mistaken, word) {
			meant = command.Name
		}
	}
	return cli.Usagef("unknown command \"%s\".%s", word, cli.Suggest(meant, append(names, aliases...)))
}

func (p *Program) parseFlags(command *Command, words []string) ([]string, error) {
	p.Env.Command = command.Name
	flags := p.allFlagsOf(command)
	if err := checkWords(command.Name, words, flags); err != nil {
		return nil, err
	}
	set := pflag.NewFlagSet(command.Name, pflag.ContinueOnError)
	set.SetOutput(io.Discard)
	for _, flag := range flags {
		register(set, flag, flag.take)
	}
	if err := set.Parse(words); err != nil {
		if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
			return nil, invalid.Unwrap()
		}
		return nil, cli.Usagef("%v.", err)
	}
	if set.NArg() > 0 && command.Operand == nil {
		return nil, unexpectedOperand(command, set.Arg(0))
	}
	return set.Args(), nil
}

func unexpectedOperand(command *Command, word string) error {
	hint := ""
	if command.OperandHint != nil {
		hint = command.OperandHint(word)
	}
	if hint == "" {
		hint = "To give a flag several values, separate them with commas."
	}
	return cli.Usagef("unexpected argument \"%s\". %s", word, hint)
}

// checkWords names the mistakes that pflag would accept. It would read `--from --to east` as a context named "--to",
// and `-namespace prod` as the namespace "amespace".
func checkWords(commandName string, words []string, flags []Flag) error {
	for i := 0; i < len(words) && words[i] != "--"; i++ {
		word := words[i]
		if !isFlag(word) {
			continue
		}
		typed, _, _ := strings.Cut(word, "=")
		if _, name, found := findFlag(word, flags); !found {
			return cli.Usagef("%s: no such flag for %s.%s", name, commandName, cli.Suggest(typed, longNames(flags)))
		}
		if long, _, found := findFlag("-"+word, flags); found {
			return cli.Usagef("%s: a long flag begins with two dashes: --%s.", typed, long.Name)
		}
		if takesNextWord(word, flags) {
			if i++; i == len(words) || isFlag(words[i]) {
				return cli.Usagef("%s needs a value.", word)
			}
		}
	}
	return nil
}

func isFlag(word string) bool { return len(word) > 1 && word[0] == '-' }

// findFlag returns the flag of a word such as "--set=etcd" or "-nprod", and the part of the word that names it.
func findFlag(word string, flags []Flag) (flag Flag, name string, found bool) {
	name, _, _ = strings.Cut(word, "=")
	matches := func(flag Flag) bool { return flag.Name == canonicalName(name[2:]) }
	if !strings.HasPrefix(word, "--") {
		name = word[:2]
		matches = func(flag Flag) bool { return flag.Short == name[1:] }
	}
	if at := slices.IndexFunc(flags, matches); at >= 0 {
		return flags[at], name, true
	}
	return Flag{}, name, false
}

func takesNextWord(word string, flags []Flag) bool {
	flag, name, found := findFlag(word, flags)
	return found && flag.needsValue() && name == word
}

// canonicalName maps the released spellings --from-context and --to-context.
func canonicalName(name string) string {
	if name == "from-context" || name == "to-context" {
		return strings.TrimSuffix(name, "-context")
	}
	return name
}

func longNames(flags []Flag) []string {
	names := make([]string, len(flags))
	for i, flag := range flags {
		names[i] = "--" + flag.Name
	}
	return names
}

// register reports false if the set has a flag of that name already.
func register(set *pflag.FlagSet, flag Flag, take func(string) error) bool {
	set.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(canonicalName(name))
	})
	if set.Lookup(flag.Name) != nil {
		return false
	}
	firstLine, _, _ := strings.Cut(flag.Help, "\n")
	set.FuncP(flag.Name, flag.Short, firstLine, take)
	if !flag.needsValue() {
		set.Lookup(flag.Name).NoOptDefVal = "true"
	}
	return true
}
