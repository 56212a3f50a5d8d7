package cli

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"strings"
)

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
