package main

import (
	"go/ast"
	"go/constant"
	"go/types"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	kubectlPackage     = "internal/kubectl"
	destructivePackage = "internal/destructive"
	auditPage          = "../docs/audit.md"
)

var startsProcess = regexp.MustCompile(`^(os/exec\..*|os\.StartProcess|(syscall|golang.org/x/sys/\w+)\.(Exec|ForkExec|StartProcess))$`)

func TestOnlyPackageKubectlStartsProcesses(t *testing.T) {
	for _, file := range programSource(t) {
		for _, used := range file.uses() {
			if startsProcess.MatchString(used.name) && !file.isIn(kubectlPackage) {
				t.Errorf("%s uses %s: use kubectl.Process or kubectl.IsInstalled", file.path, used.name)
			}
		}
	}
}

// The other methods of kubectl.Client refuse a destructive verb, which TestOnlyDestroyRunsADestructiveVerb shows.
func TestOnlyPackageDestructiveCanPassADestructiveVerb(t *testing.T) {
	for _, file := range programSource(t) {
		for _, used := range file.uses() {
			if strings.HasPrefix(used.name, kubectlPackage+".Client.Destroy") && !file.isIn(destructivePackage) {
				t.Errorf("%s uses %s: add a function to package destructive", file.path, used.name)
			}
		}
	}
}

// destructiveFlags make `kubectl apply` delete objects.
var destructiveFlags = []string{"--force", "--prune"}

// A kubectl.Process checks no verb. So a file that starts one must not name kubectl.
func TestNoOtherRouteLeadsToADestructiveCall(t *testing.T) {
	for _, file := range programSource(t) {
		if file.isIn(kubectlPackage) || file.isIn(destructivePackage) {
			continue
		}
		texts := file.constantTexts()
		runs, applies := file.mentions(".Process.Run", ".Process.Output"), file.mentions(".Client.Apply") || slices.Contains(texts, "apply")
		for _, text := range texts {
			flag, _, _ := strings.Cut(text, "=")
			if (runs && path.Base(text) == "kubectl") || (applies && slices.Contains(destructiveFlags, flag)) {
				t.Errorf("%s has the text %q, with which it could bypass package destructive", file.path, text)
			}
		}
	}
}

// mentions is true if the file uses one of these members of package kubectl.
func (f sourceFile) mentions(members ...string) bool {
	return slices.ContainsFunc(f.uses(), func(used use) bool {
		member, isOfKubectl := strings.CutPrefix(used.name, kubectlPackage)
		return isOfKubectl && slices.Contains(members, member)
	})
}

func (f sourceFile) constantTexts() []string {
	var texts []string
	for node := range ast.Preorder(f.syntax) {
		expression, _ := node.(ast.Expr)
		if value := f.info.Types[expression].Value; value != nil && value.Kind() == constant.String {
			texts = append(texts, constant.StringVal(value))
		}
	}
	return texts
}

// impure matches what reads or changes the world: processes, files, the network, the clock, chance, and the user.
var impure = regexp.MustCompile(`^(` + strings.Join([]string{
	`(os|os/exec|os/signal|io/fs|syscall|log|math/rand|math/rand/v2|crypto/rand|net/http|golang.org/x/term)\..*`,
	`net\.(Dial|Listen|Lookup|Resolver|DefaultResolver).*`,
	`path/filepath\.(Abs|EvalSymlinks|Glob|Walk|WalkDir)`,
	`time\.(After|AfterFunc|NewTicker|NewTimer|Now|Since|Sleep|Tick|Until)`,
	`k8s.io/apimachinery/pkg/apis/meta/v1\.Now.*`,
	`fmt\.(Print|Scan).*`,
	`context\..*`,
	`internal/cli\.Session\..*`,
}, "|") + `)$`)

func isRules(file sourceFile) bool {
	name := path.Base(file.path)
	return name == "rules.go" || strings.HasSuffix(name, "_rules.go") || file.isIn("internal/report/redact")
}

func TestTheRulesDoNoIO(t *testing.T) {
	usedBy := map[string][]string{}
	for _, file := range programSource(t) {
		for _, used := range file.uses() {
			usedBy[used.by] = append(usedBy[used.by], used.name)
		}
	}
	if wayToIO(kubectlPackage+".Get", usedBy, map[string]bool{}) == nil {
		t.Fatal("kubectl.Get counts as pure")
	}
	for _, file := range programSource(t) {
		if !isRules(file) {
			continue
		}
		visited := map[string]bool{}
		for _, used := range file.uses() {
			if way := wayToIO(used.name, usedBy, visited); way != nil {
				t.Errorf("%s: %s is not pure: it uses %s", file.path, used.by, strings.Join(way, ", which uses "))
			}
		}
	}
}

// wayToIO returns a chain of references from this name to an impure one, or nil.
func wayToIO(name string, usedBy map[string][]string, visited map[string]bool) []string {
	if visited[name] {
		return nil
	}
	visited[name] = true
	if impure.MatchString(name) {
		return []string{name}
	}
	for _, next := range usedBy[name] {
		if way := wayToIO(next, usedBy, visited); way != nil {
			return append([]string{name}, way...)
		}
	}
	return nil
}

// auditRow is a row of a table in the plugin's section of the audit: the call, the caller, the guard and the tests.
var auditRow = regexp.MustCompile("(?m)^\\| ([^|]+) \\| `([^`]+\\.go)`[^|]* \\| ([^|]+) \\| ([^|]+) \\|$")

func auditRows(t *testing.T) [][]string {
	t.Helper()
	page, err := os.ReadFile(auditPage)
	_, section, found := strings.Cut(string(page), "\n## The kubectl plugin\n")
	if err != nil || !found {
		t.Fatalf("%s has no section on the plugin: %v", auditPage, err)
	}
	return auditRow.FindAllStringSubmatch(section, -1)
}

// quoted returns the names in backquotes that match the pattern.
func quoted(text, pattern string) []string {
	var names []string
	for _, match := range regexp.MustCompile("`("+pattern+")`").FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	return names
}

func TestTheAuditListsEachDestructiveCall(t *testing.T) {
	unlisted := map[string]int{} // for each function and file, the number of calls less the number of rows
	for _, file := range programSource(t) {
		for _, used := range file.uses() {
			function, isFunction := used.object.(*types.Func)
			if isFunction && function.Signature().Recv() == nil && strings.HasPrefix(used.name, destructivePackage+".") &&
				!file.isIn(destructivePackage) {
				unlisted[function.Name()+" in "+strings.TrimPrefix(file.path, "internal/")]++
			}
		}
	}
	for _, row := range auditRows(t) {
		for _, function := range quoted(row[1], `[A-Z]\w+`) {
			unlisted[function+" in "+row[2]]--
		}
	}
	for _, call := range slices.Sorted(maps.Keys(unlisted)) {
		if count := unlisted[call]; count > 0 {
			t.Errorf("%s needs %d more rows for %s", auditPage, count, call)
		} else if count < 0 {
			t.Errorf("%s has %d rows too many for %s", auditPage, -count, call)
		}
	}
}

func TestEachRowOfTheAuditNamesItsTests(t *testing.T) {
	for _, row := range auditRows(t) {
		caller, tests := filepath.Join("internal", row[2]), quoted(row[4], `[\w/]*\.?Test\w+`)
		if _, err := os.Stat(caller); err != nil || len(tests) == 0 {
			t.Errorf("the row of %s in %s names no test, or a missing file", row[1], row[2])
		}
		for _, test := range tests {
			directory := filepath.Dir(caller)
			if other, name, isElsewhere := strings.Cut(test, "."); isElsewhere {
				directory, test = filepath.Join("internal", other), name
			}
			if !hasTest(t, directory, test) {
				t.Errorf("%s names %s, which is not in %s", auditPage, test, directory)
			}
		}
	}
}

func hasTest(t *testing.T, directory, name string) bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(directory, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(files, func(file string) bool {
		text, err := os.ReadFile(file)
		return err == nil && strings.Contains(string(text), "\nfunc "+name+"(")
	})
}
