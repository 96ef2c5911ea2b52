package library

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	"etcd-usher/charts"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/kubectl"
)

// renderLimit is generous, because Helm needs less than a second on an idle machine.
const renderLimit = 5 * time.Minute

// resultTemplate includes each named template for each context. The texts are in base64, so Helm does not rewrite them.
const resultTemplate = `{{- $request := .Files.Get "request.json" | fromJson }}
kind: Result
rendered:
{{- range $context := $request.contexts }}
{{- $_ := set (set $context "Capabilities" $.Capabilities) "Template" $.Template }}
  -
{{- range $request.templates }}
    {{ . }}: {{ include (print "etcd-usher." .) $context | b64enc | quote }}
{{- end }}
{{- end }}
`

// HelmProgram returns the helm to run. A post-renderer of Helm 4 gets the path of the helm that runs it.
func HelmProgram() string { return cmp.Or(os.Getenv("HELM_BIN"), "helm") }

// Helm is the Renderer that runs Helm 3 or 4, once for all requests. It uses no cluster. Its errors are complete messages.
type Helm struct{ Program string }

// Render implements Renderer.
func (h Helm) Render(ctx context.Context, requests []Request) ([]Parts, error) {
	chart, err := os.MkdirTemp("", "kubectl-usher.")
	if err != nil {
		return nil, cli.Failf("cannot create a temporary directory")
	}
	defer func() { _ = os.RemoveAll(chart) }()
	if err := writeChart(chart, requests); err != nil {
		return nil, cli.Failf("cannot write to %s.", chart)
	}
	ctx, cancel := context.WithTimeout(ctx, renderLimit)
	defer cancel()
	output, err := kubectl.Process{
		Program: h.Program,
		Args:    []string{"template", chart, "--kube-version=1.29.0"},
		// With the default GOGC, helm spends much of its short life on garbage collection.
		Env: []string{"HELM_DEBUG=false", "KUBECONFIG=" + filepath.Join(chart, "none"), "GOGC=400"},
	}.Output(ctx)
	if err != nil {
		return nil, cli.Failf("cannot render the agent's containers. Helm says: %s", lastLines(err))
	}
	parts, err := parseResult(output)
	if err != nil || len(parts) != len(requests) {
		return nil, cli.Failf("helm printed no result.")
	}
	return parts, nil
}

func writeChart(directory string, requests []Request) error {
	files, err := chartFiles(requests)
	if err != nil {
		return err
	}
	if err := os.Mkdir(filepath.Join(directory, "templates"), 0o700); err != nil {
		return err
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(directory, name), content, 0o600); err != nil {
			return err
		}
	}
	return nil
}

func chartFiles(requests []Request) (map[string][]byte, error) {
	var templates []string
	for field := range reflect.TypeFor[Parts]().Fields() {
		templates = append(templates, field.Tag.Get("json"))
	}
	contexts := make([]manifest.Object, len(requests))
	for i, request := range requests {
		contexts[i] = request.templateContext()
	}
	request, err := json.Marshal(manifest.Object{"templates": templates, "contexts": contexts})
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{
		"Chart.yaml":            []byte("apiVersion: v2\nname: inject\nversion: 0.0.0\n"),
		"request.json":          request,
		"templates/result.yaml": []byte(resultTemplate),
	}
	entries, err := fs.ReadDir(charts.Library, charts.LibraryTemplates)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if files["templates/"+entry.Name()], err = charts.Library.ReadFile(path.Join(charts.LibraryTemplates, entry.Name())); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func parseResult(output []byte) ([]Parts, error) {
	var result struct {
		Rendered []map[string][]byte `json:"rendered"`
	}
	if err := yaml.Unmarshal(output, &result); err != nil {
		return nil, err
	}
	all := make([]Parts, len(result.Rendered))
	for i, texts := range result.Rendered {
		values := manifest.Object{}
		for name, text := range texts {
			var value any
			if err := yaml.Unmarshal(text, &value); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			values[name] = value
		}
		if err := manifest.Decode(values, &all[i]); err != nil {
			return nil, err
		}
		if !all[i].isComplete() {
			return nil, errors.New("a template is missing")
		}
	}
	return all, nil
}

func (p Parts) isComplete() bool {
	hasObjects := p.SetRecord != nil && p.Role != nil && p.RoleBinding != nil && p.ServiceAccount != nil
	return hasObjects && len(p.Sidecars) == 1 && p.Sidecars[0].Raw != nil && len(p.Launcher) > 0
}

// lastLines returns the end of Helm's error, which has the cause.
func lastLines(err error) string {
	const maxLines, maxLineBytes = 3, 600
	failed, ok := errors.AsType[*kubectl.Error](err)
	if !ok || failed.Stderr == "" {
		return err.Error()
	}
	lines := strings.FieldsFunc(failed.Stderr, func(r rune) bool { return r == '\n' })
	lines = lines[max(0, len(lines)-maxLines):]
	for i, line := range lines {
		lines[i] = line[:min(len(line), maxLineBytes)]
	}
	return strings.Join(lines, "\n")
}
