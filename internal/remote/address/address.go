// Package address parses the locations of servers and finds their credentials. It serves package
// store/connect, and the commands that run or manage servers.
package address

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
)

// ErrLocation is connect.ErrLocation.
var ErrLocation = errors.New("invalid location")

var defaultPorts = map[string]string{"ledger": "7481", "http": "80", "https": "443"}

// Servers is a standalone server, or the nodes of a cluster.
type Servers struct {
	Nodes []string // in the form of client.Dial
	ports []string // of each node; "" for a Unix socket
	tls   bool     // required, because the connection may leave this machine
}

// Parse reads a location without a stream's name. The error is ErrLocation.
func Parse(location string) (s Servers, err error) {
	scheme, rest, _ := strings.Cut(location, "://")
	hosts, _, _ := strings.Cut(rest, "/")
	for host := range strings.SplitSeq(hosts, ",") {
		if err := s.add(scheme + "://" + host + rest[len(hosts):]); err != nil {
			return s, fmt.Errorf("%w: %q %w", ErrLocation, location, err)
		}
	}
	return s, nil
}

func (s *Servers) add(node string) error {
	malformed := errors.New("is malformed: want ledger://HOST:PORT/NAME")
	u, err := url.Parse(node)
	if err != nil || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return malformed
	}
	path, port := strings.TrimSuffix(u.Path, "/"), cmp.Or(u.Port(), defaultPorts[u.Scheme])
	node = net.JoinHostPort(u.Hostname(), port)
	local, err := IsLocal(node)
	switch {
	case u.Scheme == "ledger+unix":
		node, local = "unix:"+path, true
	case err != nil || u.Host == "" || defaultPorts[u.Scheme] == "":
		return malformed
	case u.Scheme == "http" && !local:
		return errors.New("would send the token for all to read: want https://")
	case u.Scheme != "ledger":
		node = u.Scheme + "://" + node + path
	case path != "":
		return errors.New("names more than a stream: want ledger://HOST:PORT/NAME")
	}
	s.Nodes, s.ports, s.tls = append(s.Nodes, node), append(s.ports, port), s.tls || !local || u.Scheme == "https"
	return nil
}

// IsLocal reports whether only this machine can reach an address.
func IsLocal(address string) (bool, error) {
	if strings.HasPrefix(address, "unix:") {
		return true, nil
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false, err
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback(), nil
}
