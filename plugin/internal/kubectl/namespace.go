package kubectl

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
)

// namespacePin is the namespace in which a client has found its first object. kubectl reads the namespace of a context
// for each call, so a change of the kubeconfig would redirect a running command to another etcd cluster.
type namespacePin = atomic.Pointer[string]

// stayWith pins the namespace of an object that the client has read. An object without a namespace changes nothing.
func (c Client) stayWith(object any) {
	if named, ok := object.(interface{ GetNamespace() string }); ok && c.pin != nil && named.GetNamespace() != "" {
		c.pin.CompareAndSwap(nil, new(named.GetNamespace()))
	}
}

// knownNamespace is empty as long as kubectl chooses the namespace.
func (c Client) knownNamespace() string {
	if c.Namespace == "" && c.pin != nil && c.pin.Load() != nil {
		return *c.pin.Load()
	}
	return c.Namespace
}

// EffectiveNamespace returns the namespace in which the client works: its own, that of its context, or "default".
// The client must have a context. Only the kubeconfig is read.
func (c Client) EffectiveNamespace(ctx context.Context) (string, error) {
	if namespace := c.knownNamespace(); namespace != "" {
		return namespace, nil
	}
	output, err := c.Run(ctx, "config", "view", "--minify", "-o", "json")
	if err != nil {
		return "", err
	}
	var config struct {
		Contexts []struct {
			Context struct {
				Namespace string `json:"namespace"`
			} `json:"context"`
		} `json:"contexts"`
	}
	if json.Unmarshal(output, &config) != nil || len(config.Contexts) != 1 {
		return "", fmt.Errorf("`kubectl config view` has not printed the context %s", c.Context)
	}
	return cmp.Or(config.Contexts[0].Context.Namespace, "default"), nil
}
