package cli

import (
	"errors"
	"fmt"
	"net"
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
