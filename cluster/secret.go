package cluster

// A cluster without TLS has a secret, which keeps other users of the machine from its nodes' ports. Each node has it in
// its directory. A running node also leaves it where this user's local servers leave their tokens, so that the same
// user can join a node without any setting. A cluster that an earlier release has created may have none yet: see
// secret_issue.go.

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/secret"
)

const secretFile = "secret"

// readSecret returns the secret in a file of the node in root, or "".
func readSecret(fsys disk.FS, root, file string) (string, error) {
	path := filepath.Join(root, nodeDir, file)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	text := strings.TrimSpace(string(b))
	if err == nil && text == "" {
		err = fmt.Errorf("%w: %s is empty; copy it from another node", ErrOption, path)
	}
	return text, err
}

// writeSecret keeps the secret from the group too, which may read the streams but must not change them.
func writeSecret(fsys disk.FS, root, file, text string) error {
	path := filepath.Join(root, nodeDir, file)
	return disk.Replace(fsys, path, func(f disk.File) error {
		if disk.IsOS(fsys) {
			if err := os.Chmod(path+disk.TempSuffix, 0o600); err != nil {
				return err
			}
		}
		return disk.Content([]byte(text + "\n"))(f)
	})
}

// createSecret gives a new cluster its secret, unless it uses TLS or the operator has put one there.
func createSecret(fsys disk.FS, root string, o Options) error {
	given, err := readSecret(fsys, root, secretFile)
	if err != nil || given != "" || o.TLS != nil {
		return err
	}
	return writeSecret(fsys, root, secretFile, rand.Text())
}

// sharedSecretPath returns where a running node leaves its secret, or with the node 0 where LeaveSecret does. The
// cluster's ID may come from a stranger.
func sharedSecretPath(cluster string, node uint64) (string, error) {
	if _, err := metafile.ParseID(cluster); err != nil {
		return "", err
	}
	return secret.LocalPath(fmt.Sprintf("node-%s-%d", cluster, node))
}

// findSecret returns the secret that this user's nodes have left, or "".
func findSecret(cluster string, node uint64) string {
	for _, leftBy := range []uint64{node, 0} {
		path, err := sharedSecretPath(cluster, leftBy)
		if err != nil {
			return ""
		}
		if text, err := secret.ReadToken(path); err == nil { // otherwise the join names the remedy
			return text
		}
	}
	return ""
}

// LeaveSecret keeps the secret of a cluster without TLS where Join of the same user finds it, also after Close. That
// matters if the node will run as a service, with another environment.
func (n *Node) LeaveSecret() error {
	text := n.secret.required()
	if text == "" {
		return nil
	}
	path, err := sharedSecretPath(n.id.Cluster, 0)
	if err != nil {
		return err
	}
	return secret.Save(path, text)
}

// A nodeSecret is the secret of a running node.
type nodeSecret struct {
	n       *Node
	issuing sync.Mutex // held while the leader issues a secret, or admits a node without one

	mu      sync.Mutex
	text    string // that all must prove; "" if there is none yet
	offered string // see secret_issue.go
	shared  string // the file that withdraw removes
}

// load reads the node's secret, and leaves it for joining nodes until withdraw is called.
func (s *nodeSecret) load() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.n
	if s.text, err = readSecret(n.fsys, n.root, secretFile); err != nil || n.o.TLS != nil {
		return err
	}
	if s.text != "" {
		s.shareLocked()
		return nil
	}
	n.o.Logger.Warn("the node port has neither TLS nor a secret, so anyone who reaches it can read and change the " +
		"streams; the leader issues a secret as soon as every member is upgraded and running")
	s.offered, err = readSecret(n.fsys, n.root, offeredFile)
	return err
}

func (s *nodeSecret) required() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text
}

func (s *nodeSecret) shareLocked() {
	n := s.n
	path, err := sharedSecretPath(n.id.Cluster, n.id.Node)
	if err == nil {
		err = secret.Save(path, s.text)
	}
	if err != nil { // a service may have no home directory
		own := filepath.Join(n.root, nodeDir, secretFile)
		n.o.Logger.Info("a node that joins needs a copy of this file", "file", own, "err", err)
		return
	}
	s.shared = path
}

func (s *nodeSecret) withdraw() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.shared != "" {
		_ = os.Remove(s.shared) // a leftover file is private, and the next start replaces it
	}
}
