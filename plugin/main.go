// Command kubectl-usher is the kubectl plugin of etcd-usher. README.md in this directory is the map of its code.
package main

import (
	"os"
	"path/filepath"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

func main() {
	program := newProgram(command.NewEnv(cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}))
	words, isCompletion := wordsOf(os.Args)
	if isCompletion {
		os.Exit(int(program.Complete(words)))
	}
	os.Exit(int(program.Run(words)))
}

// wordsOf interprets the name under which the program runs. kubectl runs kubectl_complete-usher for completion, and
// kubectl-usher-status for `kubectl usher status` if a file has that name.
func wordsOf(args []string) (words []string, isCompletion bool) {
	name, words := strings.TrimSuffix(filepath.Base(args[0]), ".exe"), args[1:]
	switch _, subcommand, _ := strings.Cut(name, "-usher-"); subcommand {
	case "names", "status", "values":
		words = append([]string{subcommand}, words...)
	}
	return words, strings.HasPrefix(name, "kubectl_complete-usher")
}
