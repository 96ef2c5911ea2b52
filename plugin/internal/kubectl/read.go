package kubectl

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// ErrNotFound means that the API server has answered that the object does not exist.
var ErrNotFound = errors.New("the object does not exist")

// Get reads one object, as in Get[corev1.Pod](ctx, client, "pod", "etcd-0"). It prints nothing for ErrNotFound.
func Get[T any](ctx context.Context, client Client, kind, name string, flags ...string) (*T, error) {
	output, err := client.Run(ctx, append([]string{"get", kind, name, "--ignore-not-found", "-o", "json"}, flags...)...)
	if err != nil {
		return nil, err
	}
	if len(bytes.TrimSpace(output)) == 0 {
		return nil, fmt.Errorf("%s %s: %w", kind, name, ErrNotFound)
	}
	var object T
	if err := json.Unmarshal(output, &object); err != nil {
		return nil, client.invalidOutput(kind, err)
	}
	client.stayWith(&object)
	return &object, nil
}

// Find is Get for an object that may be absent. It returns nil without an error only if the object does not exist.
func Find[T any](ctx context.Context, client Client, kind, name string, flags ...string) (*T, error) {
	object, err := Get[T](ctx, client, kind, name, flags...)
	if errors.Is(err, ErrNotFound) {
		return nil, nil
	}
	return object, err
}

// List reads all objects of a kind, as in List[corev1.Pod](ctx, client, "pods"). Output that is not a list is an
// error, so an empty result proves that there is no such object.
func List[T any](ctx context.Context, client Client, kind string, flags ...string) ([]T, error) {
	output, err := client.Run(ctx, append([]string{"get", kind, "-o", "json"}, flags...)...)
	if err != nil {
		return nil, err
	}
	var list struct {
		Items *[]T `json:"items"`
	}
	if err := json.Unmarshal(output, &list); err != nil {
		return nil, client.invalidOutput(kind, err)
	}
	if list.Items == nil {
		return nil, client.invalidOutput(kind, errors.New("it has no items"))
	}
	if len(*list.Items) > 0 {
		client.stayWith(&(*list.Items)[0])
	}
	return *list.Items, nil
}

// invalidOutput prints the error as kubectl prints its own, because the callers' messages refer to that.
func (c Client) invalidOutput(kind string, cause error) error {
	err := fmt.Errorf("the output of `kubectl get %s` is not valid: %w", kind, cause)
	if c.Errors != nil {
		_, _ = fmt.Fprintf(c.Errors, "error: %v\n", err)
	}
	return err
}

// CurrentContext returns the name of kubectl's current context.
func (c Client) CurrentContext(ctx context.Context) (string, error) {
	output, err := c.In("", "").Run(ctx, "config", "current-context")
	name := strings.TrimSpace(string(output))
	if err == nil && name == "" {
		err = errors.New("kubectl has printed no context")
	}
	return name, err
}
