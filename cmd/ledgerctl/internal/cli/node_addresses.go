package cli

import (
	"cmp"
	"net"

	"example.com/ledger/cluster"
)

// address returns where other nodes reach this one.
func (f *nodeFlags) address() string { return cmp.Or(f.advertise, f.listen) }

func (f *nodeFlags) checkAddresses() error {
	if f.advertise != "" {
		if err := cluster.CheckAddress(f.advertise); err != nil {
			return usagef("--node-advertise: %w", err)
		}
	}
	for _, peer := range f.peers {
		if err := cluster.CheckAddress(peer); err != nil {
			return usagef("--node-peers: %w", err)
		}
	}
	return nil
}

func (f *nodeFlags) checkReachable() error {
	if _, wild := wildcardPort(f.address()); wild {
		return usagef("--node %s listens on all interfaces: add --node-advertise HOST:PORT, "+
			"the address that other nodes connect to", f.listen)
	}
	return nil
}

// resume fills in the addresses that were not given from those that the node in root last ran with.
// advertised is the one it gave other nodes then, and wire is where it listens for clients now.
func (f *nodeFlags) resume(root, advertised, wire string) error {
	listened, err := cluster.ListenAddress(root)
	if err != nil {
		return err
	}
	f.listen = cmp.Or(f.listen, listened)
	host, port, _ := net.SplitHostPort(advertised)
	listenPort, wild := wildcardPort(f.listen)
	unchanged := f.listen == listened || wild && listenPort == port
	if f.advertise == "" && unchanged && cluster.CheckAddress(advertised) == nil {
		f.advertise = advertised
	}
	if f.address() != advertised {
		if err := f.checkReachable(); err != nil {
			return err
		}
		host, _, _ = net.SplitHostPort(f.address())
	}
	if _, port, _ := net.SplitHostPort(wire); f.service == "" && !off(wire) && port != "0" {
		f.service = wire
		if _, wild := wildcardPort(wire); wild {
			f.service = net.JoinHostPort(host, port)
		}
	}
	return nil
}

// wildcardPort returns the port of an address, and reports whether its host means all interfaces.
func wildcardPort(address string) (port string, wild bool) {
	host, port, err := net.SplitHostPort(address)
	return port, err == nil && anyHost(host)
}
