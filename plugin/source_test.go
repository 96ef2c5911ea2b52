package main

// This file reads the program's own source with its types, for the tests of the layers.

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

const module = "etcd-usher/plugin"

// sourceFile is a file of the program that is not a test.
type sourceFile struct {
	path   string // relative to this directory, with slashes
	syntax *ast.File
	info   *types.Info
}

func (f sourceFile) isIn(directory string) bool { return path.Dir(f.path) == directory }

// use is a reference to a function or a variable of any package.
type use struct {
	object types.Object
	name   string // as in "os.Stdout", "internal/destructive.Scale" or "internal/kubectl.Client.Run"
	by     string // the name of the function that has the reference; empty in the value of a variable
}

func (f sourceFile) uses() []use {
	var found []use
	for _, declaration := range f.syntax.Decls {
		by := ""
		if function, ok := declaration.(*ast.FuncDecl); ok {
			by = nameOf(f.info.Defs[function.Name])
		}
		for node := range ast.Preorder(declaration) {
			identifier, _ := node.(*ast.Ident)
			if name := nameOf(f.info.Uses[identifier]); name != "" {
				found = append(found, use{object: f.info.Uses[identifier], name: name, by: by})
			}
		}
	}
	return found
}

// nameOf returns nothing unless the object is a function, a method, or a variable of a package.
func nameOf(object types.Object) string {
	if object == nil || object.Pkg() == nil {
		return ""
	}
	var name string
	switch object := object.(type) {
	case *types.Func:
		name = strings.NewReplacer("(", "", ")", "", "*", "").Replace(object.Origin().FullName())
	case *types.Var:
		if object.Parent() == object.Pkg().Scope() {
			name = object.Pkg().Path() + "." + object.Name()
		}
	}
	return strings.TrimPrefix(name, module+"/")
}

// listedPackage is an item of `go list -json`.
type listedPackage struct {
	ImportPath, Dir, Export string
	GoFiles                 []string
}

// listPackages returns the packages of the program, with all that they import.
func listPackages() ([]listedPackage, error) {
	list := exec.Command("go", "list", "-deps", "-export", "-json=ImportPath,Dir,Export,GoFiles", ".")
	list.Env = append(os.Environ(), "CGO_ENABLED=0") // as for the program, whose compilation is then reused
	list.Stderr = os.Stderr
	output, err := list.Output()
	var packages []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(output)); err == nil && decoder.More(); {
		var next listedPackage
		err = decoder.Decode(&next)
		packages = append(packages, next)
	}
	return packages, err
}

var loadSource = sync.OnceValues(func() ([]sourceFile, error) {
	packages, err := listPackages()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	exports, positions := map[string]string{}, token.NewFileSet()
	for _, each := range packages {
		exports[each.ImportPath] = each.Export
	}
	imports := importer.ForCompiler(positions, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	var source []sourceFile
	for _, each := range packages {
		if strings.HasPrefix(each.ImportPath+"/", module+"/") {
			files, err := loadPackage(each, positions, imports)
			if err != nil {
				return nil, err
			}
			source = append(source, files...)
		}
	}
	return source, nil
})

func loadPackage(listed listedPackage, positions *token.FileSet, imports types.Importer) ([]sourceFile, error) {
	info := &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}, Types: map[ast.Expr]types.TypeAndValue{}}
	var files []sourceFile
	var syntax []*ast.File
	for _, name := range listed.GoFiles {
		parsed, err := parser.ParseFile(positions, filepath.Join(listed.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		relative := strings.TrimPrefix(path.Join(listed.ImportPath, name), module+"/")
		files, syntax = append(files, sourceFile{relative, parsed, info}), append(syntax, parsed)
	}
	_, err := (&types.Config{Importer: imports}).Check(listed.ImportPath, positions, syntax, info)
	return files, err
}

func programSource(t *testing.T) []sourceFile {
	t.Helper()
	source, err := loadSource()
	if err != nil || len(source) == 0 {
		t.Fatalf("cannot load the source: %v", err)
	}
	return source
}
