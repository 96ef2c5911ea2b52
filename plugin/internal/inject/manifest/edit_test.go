package manifest

import (
	"reflect"
	"strings"
	"testing"
)

// operationsOf returns the patch of a document, as "OP PATH VALUE" separated by semicolons.
func operationsOf(document *Document) string {
	var lines []string
	for _, each := range append(document.guards, document.edits...) {
		lines = append(lines, strings.TrimSpace(each.Op+" "+each.Path+" "+string(each.Value)))
	}
	return strings.Join(lines, "; ")
}

func TestEachEditRecordsItsPatch(t *testing.T) {
	isVolatile := func(item any) bool { return item == "volatile" }
	for _, test := range []struct {
		name, before string
		edit         func(Place)
		after, patch string
	}{
		{"put", "{a: 1}", func(p Place) { p.Put("a", 2) }, "{a: 2}", "add /a 2"},
		{"escaped key", "{}", func(p Place) { p.Put("a/b~c", true) }, "{a/b~c: true}", "add /a~1b~0c true"},
		{"remove", "{a: null}", func(p Place) { p.Remove("a") }, "{}", "remove /a"},
		{"remove nothing", "{a: 1}", func(p Place) { p.Remove("b") }, "{a: 1}", ""},
		{"merge", "{a: {k: 1}}", func(p Place) { p.Merge("a", Object{"m": 3, "l": 2}) }, "{a: {k: 1, l: 2, m: 3}}", "add /a/l 2; add /a/m 3"},
		{"merge into nothing", "{}", func(p Place) { p.Merge("a", Object{"k": 1}) }, "{a: {k: 1}}", `test /a null; add /a {"k":1}`},
		{"append", "{a: [1]}", func(p Place) { p.Append("a", 2, 3) }, "{a: [1, 2, 3]}", "add /a/- 2; add /a/- 3"},
		{"append to an empty list", "{a: []}", func(p Place) { p.Append("a", 1) }, "{a: [1]}", "test /a []; add /a [1]"},
		{"prepend", "{a: [3]}", func(p Place) { p.Prepend("a", 1, 2) }, "{a: [1, 2, 3]}", "add /a/0 1; add /a/1 2"},
		{"prepend to nothing", "{}", func(p Place) { p.Prepend("a", 1) }, "{a: [1]}", "test /a null; add /a [1]"},
		{"remove an item", "{a: [1, 2, 3]}", func(p Place) { p.RemoveItem("a", 1) }, "{a: [1, 3]}", "remove /a/1"},
		{"replace an item", "{a: [1, 2]}", func(p Place) { p.ReplaceItem("a", 1, 5) }, "{a: [1, 5]}", "replace /a/1 5"},
		{"within an item", "{a: [{}, {}]}", func(p Place) { p.Item("a", 1).Put("k", 1) }, "{a: [{}, {k: 1}]}", "add /a/1/k 1"},
		{"guard before edits", "{a: 1}", func(p Place) { p.Put("b", 2); p.Guard("a") }, "{a: 1, b: 2}", "test /a 1; add /b 2"},
		{"guard items", "{a: [volatile, 2]}", func(p Place) { p.GuardItems("a", isVolatile) }, "{a: [volatile, 2]}",
			`test /a/1 2; add /a/- "end"; test /a/2 "end"; remove /a/2`},
		{"guard no items", "{}", func(p Place) { p.GuardItems("a", isVolatile) }, "{}", "test /a null"},
	} {
		t.Run(test.name, func(t *testing.T) {
			documents := mustParse(t, test.before)
			test.edit(documents[0].At())
			if got := documents[0].Object; !reflect.DeepEqual(got, mustParse(t, test.after)[0].Object) || Err(documents) != nil {
				t.Errorf("got %v and %v, want %s", got, Err(documents), test.after)
			}
			if got := operationsOf(documents[0]); got != test.patch {
				t.Errorf("the patch is %s, want %s", got, test.patch)
			}
		})
	}
}

func TestAnImpossibleEditIsAnError(t *testing.T) {
	for want, edit := range map[string]func(*Document){
		"spec.template is missing": func(d *Document) { d.At("spec", "template").Put("a", 1) },
		"list.3 is missing":        func(d *Document) { d.At().Item("list", 3).Append("a", 1) },
		"list has no item 1":       func(d *Document) { d.At().RemoveItem("list", 1) },
		"list has no item -1":      func(d *Document) { d.At().ReplaceItem("list", -1, 0) },
	} {
		documents := mustParse(t, "list: [1]")
		edit(documents[0])
		if err := Err(documents); err == nil || !strings.HasSuffix(err.Error(), want) || len(documents[0].edits) > 0 {
			t.Errorf("got %v and the patch %q, want %q", err, operationsOf(documents[0]), want)
		}
	}
}

func TestOnlyAnEditedDocumentLosesItsText(t *testing.T) {
	const kept = "# first\r\nkind:   Secret # inner\r\n"
	documents := mustParse(t, kept+"---\n# Source: a.yaml\n\nkind: Service # inner\nbig: 8589934592\n--- {kind: Pod}")
	documents[0].At().Guard("kind")
	documents[1].At().Put("added", "yes")
	want := "---\n" + kept + "---\n# Source: a.yaml\n\nadded: \"yes\"\nbig: 8589934592\nkind: Service\n---\n{kind: Pod}\n"
	if got, err := PrintDocuments(documents); got != want || err != nil {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestPatchesAreForKustomize(t *testing.T) {
	documents := mustParse(t, serviceA+"---\n{kind: Secret, metadata: {name: b.c, namespace: shop}}")
	if got, err := PrintPatches(documents); got != "patches: []\n" || err != nil {
		t.Errorf("without an edit, got %q and %v", got, err)
	}
	documents[1].At().Merge("data", Object{"k": "v"})
	const want = `patches:
  - target: {"kind":"Secret","name":"b\\.c","namespace":"shop"}
    patch: |
      - {"op":"test","path":"/data","value":null}
      - {"op":"add","path":"/data","value":{"k":"v"}}
`
	if got, err := PrintPatches(documents); got != want || err != nil {
		t.Errorf("got %v and\n%s", err, got)
	}
}
