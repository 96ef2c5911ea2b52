package kubectl

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
)

// EffectiveNamespace returns the namespace in which the client works: its own, that of its context, or "default".
// The client must have a context. Only the kubeconfig is read.
func (c Client) EffectiveNamespace(ctx context.Context) (string, error) {
	if c.Namespace != "" {
		return c.Namespace, nil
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
