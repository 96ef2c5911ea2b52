package destructive

import "etcd-usher/plugin/internal/kubectl"

// NamesLabel marks the objects with which the plugin publishes DNS names. Its value is the StatefulSet whose pods they
// name.
const NamesLabel = "etcd-usher.io/names-of"

// DeleteNames deletes the Services and EndpointSlices that were published for a StatefulSet, or for all if `set` is
// empty. It cannot select an object without NamesLabel.
func DeleteNames(client kubectl.Client, set string) Call {
	return deletePublished(client, "endpointslices,services", set)
}

// DeleteNameEndpoints is DeleteNames for the Endpoints.
func DeleteNameEndpoints(client kubectl.Client, set string) Call {
	return deletePublished(client, "endpoints", set)
}

func deletePublished(client kubectl.Client, kinds, set string) Call {
	selector := NamesLabel
	if set != "" {
		selector += "=" + set
	}
	return Call{client, []string{"delete", kinds, "-l", selector, "--ignore-not-found"}}
}
