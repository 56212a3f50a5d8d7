package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"strconv"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// addressesFile exists only for a node that has joined, or that listens on an address other than
// the one it advertises.
const addressesFile = "addresses.json"

// savedAddresses is the content of addressesFile.
type savedAddresses struct {
	Version   int      `json:"version"`
	Advertise string   `json:"advertise"` // Listen applies only while node.json has this address
	Listen    string   `json:"listen,omitempty"`
	Joined    []string `json:"joined,omitempty"` // JoinOptions.Members
}

func readAddresses(fsys disk.FS, root string) (a savedAddresses, err error) {
	path := filepath.Join(root, nodeDir, addressesFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return a, nil
	}
	if err == nil {
		err = metafile.DecodeSidecar(path, b, &a)
	}
	return a, err
}

func (a savedAddresses) write(fsys disk.FS, root string) error {
	a.Version = 1
	b, err := metafile.EncodeSidecar(a)
	if err != nil {
		return err
	}
	return disk.Replace(fsys, filepath.Join(root, nodeDir, addressesFile), disk.Content(b))
}

// ListenAddress returns the Options.Listen with which the node in the directory root last ran. It
// differs from Address if the node had an Options.Advertise. Errors: those of Address.
func ListenAddress(root string) (string, error) {
	address, err := Address(root)
	if err != nil {
		return "", err
	}
	saved, err := readAddresses(disk.OS(), root)
	if saved.Listen != "" && saved.Advertise == address {
		address = saved.Listen
	}
	return address, err
}

// CheckAddress returns ErrOption unless other nodes could connect to address: it must be HOST:PORT,
// and neither a wildcard such as 0.0.0.0 nor port 0.
func CheckAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	number, _ := strconv.ParseUint(port, 10, 64)
	switch {
	case err != nil || len(address) > nameMax || number == 0 || number > 65535:
		return fmt.Errorf("%w: %.100q is not HOST:PORT with a port from 1 to 65535", ErrOption, address)
	case host == "" || net.ParseIP(host).IsUnspecified():
		return fmt.Errorf("%w: other nodes cannot connect to the wildcard address %s", ErrOption, address)
	}
	return nil
}

// saveAddresses records the addresses that the node runs with. It returns ErrDuplicate if the node still
// answers at its previous address: then this directory is a copy.
func (n *Node) saveAddresses(previous string, saved savedAddresses) error {
	if previous != n.id.Address {
		if n.net.RunsTwice(n.net.Self(), previous) {
			return fmt.Errorf("%w: node %d answers at %s", ErrDuplicate, n.id.Node, previous)
		}
		if err := n.id.write(n.fsys, n.root); err != nil {
			return err
		}
		n.o.Logger.Info("this node has a new address", "address", n.id.Address, "previous", previous)
	}
	listen := n.o.Listen
	if listen == n.id.Address || n.o.Advertise == "" {
		listen = ""
	}
	if listen == saved.Listen && (listen == "" || saved.Advertise == n.id.Address) {
		return nil
	}
	saved.Advertise, saved.Listen = n.id.Address, listen
	return saved.write(n.fsys, n.root)
}

// seeds returns where the transport looks for missing nodes. A new node knows no members until it
// has a checkpoint, so it falls back on those that it joined through.
func (n *Node) seeds(saved savedAddresses) []string {
	if _, err := n.fsys.Stat(filepath.Join(n.root, nodeDir, checkpointFile)); err == nil {
		return n.o.Peers
	}
	return slices.Concat(n.o.Peers, saved.Joined)
}

// move gets this node's addresses, format level and treatment of case into the log, if the log has others.
func (e *engine) move() {
	n := e.n
	m, ok := n.members().Find(n.id.Node)
	leader := n.Leader()
	// An old checkpoint may lack FoldsCase, so each leader is told once, whatever this node's copy says.
	caseKnown := e.toldCase == leader.Node || !n.o.foldsCase && !m.FoldsCase
	if !ok || m.Address == n.id.Address && m.Service == n.o.Service && m.Knows() == n.o.level && caseKnown {
		return
	}
	m.FoldsCase = n.o.foldsCase
	m.Address, m.Service, m.Level = n.id.Address, n.o.Service, n.o.level
	ctx, cancel := context.WithTimeout(e.ctx, 10*n.o.ElectionTimeout)
	defer cancel()
	request := question{Op: opMove, Member: m}
	var err error
	switch {
	case leader.Here:
		err = n.moved(ctx, m)
	case leader.Node != 0:
		err = n.call(ctx, leader.Node, request, io.Discard)
	}
	if err == nil {
		e.toldCase = leader.Node
	} else if e.ctx.Err() == nil && n.events.due("move") {
		n.o.Logger.Warn("the others don't know this node's address yet", "err", err)
	}
}

// moved logs where a member is.
func (n *Node) moved(ctx context.Context, m state.Member) error {
	return n.logJSON(ctx, "members", command.Command{Kind: command.Member}, m)
}
