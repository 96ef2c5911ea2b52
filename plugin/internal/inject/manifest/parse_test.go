package manifest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

const (
	serviceA = "kind: Service\nmetadata: {name: a}\n"
	secretB  = "kind: Secret\nmetadata: {name: b}\n"
	jsonA    = `{"kind": "Service", "metadata": {"name": "a"}}`
	jsonB    = `{"kind": "Secret", "metadata": {"name": "b"}}`
)

func mustParse(t *testing.T, input string) []*Document {
	t.Helper()
	documents, err := Parse(input)
	if err != nil {
		t.Fatal(err)
	}
	return documents
}

func TestInputAsPeopleSaveIt(t *testing.T) {
	for name, input := range map[string]string{
		"plain":                   serviceA + "---\n" + secretB,
		"CRLF":                    strings.ReplaceAll("---\n"+serviceA+"---\n"+secretB, "\n", "\r\n"),
		"byte order mark":         "\ufeff---\n" + serviceA + "---\n" + secretB,
		"two files with the mark": "\ufeff" + serviceA + "---\n\ufeff" + secretB,
		"no final newline":        serviceA + "---\n" + strings.TrimSpace(secretB),
		"empty documents":         "---\n---\n\n" + serviceA + "---\n \n---\nnull\n---\n" + secretB + "---",
		"Helm's comments":         "---\n# Source: a.yaml\n" + serviceA + "---\n# Source: empty.yaml\n---\n# Source: b.yaml\n" + secretB,
		"directive and end":       "%YAML 1.2\n---\n" + serviceA + "...\n" + secretB + "...\n",
		"text after a separator":  "--- # first\n" + serviceA + "--- " + jsonB,
		"separator in a value":    serviceA + "text: |\n  ---\n  more\n---\n" + secretB,
		"JSON":                    jsonA + "\n---\n" + jsonB,
		"escapes of JSON":         `{"kind": "Service", "metadata": {"name": "a"}, "x": "\/\ud83d\ude00"}` + "\n---\n" + jsonB,
		"List":                    "kind: List\nitems:\n- " + jsonA + "\n- " + jsonB,
		"List in JSON":            `{"kind": "List", "items": [` + jsonA + "," + jsonB + "]}",
		"List in a List":          `{"kind": "List", "items": [` + jsonA + `, {"kind": "List", "items": [` + jsonB + "]}]}",
		"empty List":              serviceA + "---\nkind: List\nitems: []\n---\n" + secretB,
		"aliases":                 "kind: Service\nx: &x {name: a}\nmetadata: {<<: *x}\n---\n" + secretB,
	} {
		t.Run(name, func(t *testing.T) {
			var titles []string
			for _, document := range mustParse(t, input) {
				if len(document.Object) > 0 {
					titles = append(titles, document.Title())
				}
			}
			if want := []string{"service/a", "secret/b"}; !slices.Equal(titles, want) {
				t.Errorf("got %q, want %q", titles, want)
			}
		})
	}
}

// aliasBomb has ten aliases of the previous list in each list.
func aliasBomb(levels int) string {
	text := "a0: &a0 [hunter2]\n"
	for i := 1; i <= levels; i++ {
		text += fmt.Sprintf("a%d: &a%d [%s]\n", i, i, strings.Repeat(fmt.Sprintf("*a%d,", i-1), 10))
	}
	return text
}

// repeatedText has a text of 1 KiB, and this many aliases of it.
func repeatedText(aliases int) string {
	return "a: &a " + strings.Repeat("x", 1<<10) + "\nb: [" + strings.Repeat("*a,", aliases) + "]\n"
}

func nested(levels int, open, end string) string {
	return strings.Repeat(open, levels) + "1" + strings.Repeat(end, levels)
}

func TestInvalidInput(t *testing.T) {
	for name, test := range map[string]struct{ input, want string }{
		"syntax":               {"a: b\nc: [hunter2\n", "the first document is not a valid manifest (see its line 2)"},
		"position":             {serviceA + "---\n# Source: empty.yaml\n---\npassword: *hunter2\n", "the document after service/a is not a valid"},
		"each document":        {"[\n---\n" + serviceA + "---\n[", "line 1)\nthe document after service/a"},
		"text":                 {"hunter2\n", "not a valid manifest"},
		"list":                 {"- " + jsonA, "not a valid manifest"},
		"error of Helm":        {"Error: hunter2\n", "not a valid manifest"},
		"stream of JSON":       {jsonA + "\n" + jsonB, "has several JSON objects"},
		"UTF-16":               {"\xff\xfea\x00:\x00 \x001\x00\n\x00", "is not in UTF-8"},
		"metadata":             {"metadata: hunter2\n", "metadata is not an object"},
		"item of a List":       {"kind: List\nitems: [hunter2]\n", "items[0] is not an object"},
		"deep YAML":            {nested(MaxDepth+1, "{a: ", "}"), "more than 200 levels"},
		"deep JSON":            {nested(MaxDepth+1, `{"a":`, "}"), "more than 200 levels"},
		"deeper than a parser": {"a: " + nested(20000, "[", "]"), "more than 200 levels"},
		"deep block":           {"a:\n" + nested(20000, "- ", ""), "more than 200 levels"},
		"alias bomb":           {aliasBomb(12), "YAML aliases"},
		"aliases of a text":    {repeatedText(1100), "add more than 1 MiB"},
		"aliases in all":       {strings.Repeat(repeatedText(300)+"---\n", 4), "add more than 1 MiB"},
		"alias of itself":      {"a: &a [*a]\n", "not a valid manifest"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Parse(test.input)
			if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("got %v, want %q and no value of the input", err, test.want)
			}
		})
	}
}

func TestInputWithinTheLimits(t *testing.T) {
	for name, input := range map[string]string{
		"depth":                         nested(MaxDepth, "{a: ", "}"),
		"aliases":                       repeatedText(1000),
		"a large script has no aliases": "a: 'ls * && " + strings.Repeat("x", MaxAliasBytes) + "'",
	} {
		if _, err := Parse(input); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestParsingEndsAtALimit(t *testing.T) {
	for limit, input := range map[error]string{errAliases: aliasBomb(12), errTooDeep: nested(MaxDepth+1, "{a: ", "}")} {
		if _, err := Parse(input + "\n---\n["); !errors.Is(err, limit) || errors.Is(err, errInvalid) {
			t.Errorf("got %v, want only that it %v", err, limit)
		}
	}
}

func TestNeighbors(t *testing.T) {
	for _, test := range []struct {
		namespace string
		ofObjects []string
		want      int // the index of the neighbor, or -1
	}{
		{"shop", []string{"other"}, -1},
		{"shop", []string{""}, 0},
		{"", []string{"other"}, 0},
		{"shop", []string{"", "shop"}, 1},
		{"shop", []string{"shop", ""}, 0},
		{"", []string{"other", ""}, 1},
	} {
		var documents []*Document
		for _, namespace := range test.ofObjects {
			documents = append(documents, &Document{Kind: "Service", Name: "a", Namespace: namespace})
		}
		if got := slices.Index(documents, NeighborsIn(test.namespace, documents)["service/a"]); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}
