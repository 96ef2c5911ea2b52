package names

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"etcd-usher/plugin/internal/kubectl"
)

const lookUpLimit = time.Minute

// resolver returns the addresses of a host name in any order. They may be repeated, or mixed with other words.
type resolver func(ctx context.Context, host string) ([]string, error)

var hostName = regexp.MustCompile(`^[A-Za-z0-9.][A-Za-z0-9.-]*$`)

// resolve returns the sorted IPv4 addresses of a host name, or else its IPv6 addresses. An EndpointSlice has only one
// family, and the DNS of Kubernetes serves no aliases for the pods of a Service.
func resolve(ctx context.Context, lookUp resolver, host string) ([]string, error) {
	if !hostName.MatchString(host) {
		return nil, errors.New("not a host name")
	}
	words, err := lookUp(ctx, host)
	if err != nil {
		return nil, err
	}
	for _, isOfFamily := range []func(netip.Addr) bool{netip.Addr.Is4, netip.Addr.Is6} {
		ips := slices.DeleteFunc(slices.Clone(words), func(word string) bool {
			ip, err := netip.ParseAddr(word)
			return err != nil || ip.Zone() != "" || !isOfFamily(ip)
		})
		if len(ips) > 0 {
			slices.Sort(ips)
			return slices.Compact(ips), nil
		}
	}
	return nil, errors.New("the host has no address")
}

// lookUpHost prefers getent, because a static program cannot load the name services of the C library, through which
// a VPN may provide its private zones. On macOS and Windows, Go uses the resolver of the system.
func lookUpHost(ctx context.Context, host string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, lookUpLimit)
	defer cancel()
	if !kubectl.IsInstalled("getent") {
		return net.DefaultResolver.LookupHost(ctx, host)
	}
	output, err := kubectl.Process{Program: "getent", Args: []string{"ahosts", host}}.Output(ctx)
	var addresses []string
	for line := range strings.Lines(string(output)) {
		if columns := strings.Fields(line); len(columns) > 0 {
			addresses = append(addresses, columns[0])
		}
	}
	return addresses, err
}
