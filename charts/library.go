// Package charts gives the kubectl plugin the library chart, which is the only definition of the pod's shape.
// It is a module of its own, because Go embeds only files below a package's directory.
package charts

import "embed"

// LibraryTemplates is the directory of the templates within Library.
const LibraryTemplates = "etcd/charts/etcd-usher/templates"

// Library holds the templates of the library chart.
//
//go:embed etcd/charts/etcd-usher/templates/*.tpl
var Library embed.FS
