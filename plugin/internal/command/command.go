package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Command is one command of the plugin.
type Command struct {
	Name    string
	Aliases []string
	// Mistaken are words that users try for this command. They are answered with a suggestion.
	Mistaken []string
	Summary  string // its line in `kubectl usher --help`
	// Help is the beginning of its --help: the usage, the description and the examples. The Groups follow.
	Help   string
	Groups []Group
	// Operand returns the kind of the next word that is not a flag, for completion. If it is nil, the command takes none.
	Operand func(typed []string) Kind
	// OperandHint says what the user may have meant by a word that the command does not take. It may be nil.
	OperandHint func(word string) string
	Run         func(ctx context.Context, operands []string) error
}

// Section is a part of the list of commands.
type Section struct {
	Title    string
	Commands []*Command
}

// Program is the whole plugin.
type Program struct {
	Env            *Env
	Header, Footer string // the text of `kubectl usher --help` before and after the commands
	Sections       []Section
}

// OneOperand is the Command.Operand of a command that takes one word of this kind.
func OneOperand(kind Kind) func([]string) Kind {
	return func(typed []string) Kind {
		if len(typed) > 0 {
			return NoValue
		}
		return kind
	}
}

func (p *Program) commands() []*Command {
	var all []*Command
	for _, section := range p.Sections {
		all = append(all, section.Commands...)
	}
	return all
}

func (p *Program) lookUp(word string) *Command {
	for _, command := range p.commands() {
		if command.Name == word || slices.Contains(command.Aliases, word) {
			return command
		}
	}
	return nil
}

// flagsOf returns the flags that are completed, and those that are only accepted. An earlier flag overrides a later
// one of the same name.
func (p *Program) flagsOf(command *Command) (listed, unlisted []Flag) {
	for _, group := range command.Groups {
		if group.Title != "" {
			listed = append(listed, group.Flags...)
		} else {
			unlisted = append(unlisted, group.Flags...)
		}
	}
	return append(listed, p.Env.kubectlFlags()...), append(unlisted, p.Env.YesFlag(""))
}

func (p *Program) allFlagsOf(commands ...*Command) []Flag {
	var all []Flag
	for _, command := range commands {
		listed, unlisted := p.flagsOf(command)
		all = slices.Concat(all, listed, unlisted)
	}
	return all
}

func (p *Program) help() string {
	var text strings.Builder
	text.WriteString(p.Header)
	for _, section := range p.Sections {
		fmt.Fprintf(&text, "\n%s:\n", section.Title)
		for _, command := range section.Commands {
			fmt.Fprintf(&text, "  %-17s%s\n", command.Name, command.Summary)
		}
	}
	return text.String() + "\n" + p.Footer
}

// helpColumn is where the description of a flag begins.
const helpColumn = 31

func (c *Command) help() string {
	var text strings.Builder
	text.WriteString(c.Help)
	for _, group := range c.Groups {
		if group.Title == "" {
			continue
		}
		fmt.Fprintf(&text, "\n%s:\n", group.Title)
		for _, flag := range group.Flags {
			description := strings.ReplaceAll(flag.Help, "\n", "\n"+strings.Repeat(" ", helpColumn))
			fmt.Fprintf(&text, "  %-*s  %s\n", helpColumn-4, flag.synopsis(), description)
		}
	}
	return text.String()
}

func (f Flag) synopsis() string {
	synopsis := "--" + f.Name
	if f.Short != "" {
		synopsis = "-" + f.Short + ", " + synopsis
	}
	switch {
	case f.IsValueOptional:
		return synopsis + "[=" + string(f.Value) + "]"
	case f.Value != NoValue:
		return synopsis + " " + string(f.Value)
	}
	return synopsis
}
