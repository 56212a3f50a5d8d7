package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
)

// checkAddress accepts HOST:PORT with a valid port, and unix:PATH.
func checkAddress(text string) error {
	if path, unix := strings.CutPrefix(text, "unix:"); unix && path != "" {
		return nil
	} else if unix {
		return errors.New("the path is missing: want HOST:PORT, unix:PATH")
	}
	_, port, err := net.SplitHostPort(text)
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}
	if err != nil {
		return fmt.Errorf("%w: want HOST:PORT with a port up to 65535, unix:PATH", err)
	}
	return nil
}

// anyHost reports whether a host stands for all of the machine's addresses.
func anyHost(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }

// validPort reports whether a client can connect to a port.
func validPort(port string) bool {
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0
}

// checkAdvertised refuses an --advertise that no client could connect to.
func checkAdvertised(text string) error {
	if text == "" || strings.HasPrefix(text, "unix:") || strings.HasPrefix(text, "http://") ||
		strings.HasPrefix(text, "https://") {
		return nil
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil || !validPort(port) || anyHost(host) {
		return usagef("--advertise: clients cannot connect to %q: want HOST:PORT, such as node1:7481", text)
	}
	return nil
}

// checkNames checks --node, --host and --advertise.
func (f *serveFlags) checkNames() error {
	if node := f.node.listen; node != "" && (checkAddress(node) != nil || strings.HasPrefix(node, "unix:")) {
		return usagef("--node: %q is not an address: want HOST:PORT with a port up to 65535", node)
	}
	for _, host := range f.hosts {
		if strings.Contains(host, "/") || host != "*" && strings.Contains(host, "*") {
			return usagef("--host: %q would match no request: want a host name, an IP address or *", host)
		}
	}
	return checkAdvertised(f.node.service)
}

// urlMax is the longest URL that nodes pass to each other.
const urlMax = 512

// parseHTTPURL reads --advertise-http.
func parseHTTPURL(text string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || anyHost(u.Hostname()) || u.User != nil ||
		strings.ContainsAny(text, "?#") || len(u.String()) > urlMax || !validPort(cmp.Or(u.Port(), "443")) {
		return nil, fmt.Errorf("want a URL of at most %d bytes without a query, such as https://node1:7480", urlMax)
	}
	return u, nil
}

// httpURL returns where clients reach the HTTP API that listens on l, or nil if that is not known.
func (s *service) httpURL(l net.Listener) *url.URL {
	if s.f.httpURL.set() {
		return s.f.httpURL.v
	}
	if s.node == nil || l.Addr().Network() != "tcp" {
		return nil
	}
	u := &url.URL{Scheme: "http"}
	if s.tls != nil {
		u.Scheme = "https"
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	addresses, status := []string{s.f.http, s.f.node.service, s.f.node.listen}, s.node.Status()
	for _, m := range status.Members {
		if m.ID == status.Node {
			addresses = append(addresses, m.Address)
		}
	}
	for _, address := range append(addresses, reachable(l.Addr())) {
		host, _, err := net.SplitHostPort(address)
		if err == nil && !anyHost(host) && !strings.HasPrefix(address, "unix:") && !strings.Contains(address, "/") {
			u.Host = net.JoinHostPort(host, port)
			return u
		}
	}
	return nil
}
