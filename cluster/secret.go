package cluster

// A cluster without TLS has a secret, which keeps other users of the machine from its nodes' ports. Each node has it in
// its directory. A running node also leaves it where this user's local servers leave their tokens, so that the same
// user can join a node without any setting. A cluster that an earlier release has created may have no secret.

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/secret"
)

const secretFile = "secret"

// readSecret returns the secret of the node in root, or "".
func readSecret(fsys disk.FS, root string) (string, error) {
	path := filepath.Join(root, nodeDir, secretFile)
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
func writeSecret(fsys disk.FS, root, text string) error {
	path := filepath.Join(root, nodeDir, secretFile)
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
	given, err := readSecret(fsys, root)
	if err != nil || given != "" || o.TLS != nil {
		return err
	}
	return writeSecret(fsys, root, rand.Text())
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
	if n.secret == "" {
		return nil
	}
	path, err := sharedSecretPath(n.id.Cluster, 0)
	if err != nil {
		return err
	}
	return secret.Save(path, n.secret)
}

// shareSecret reads the node's secret, and leaves it for joining nodes until withdraw is called.
func (n *Node) shareSecret() (withdraw func(), err error) {
	withdraw = func() {}
	if n.secret, err = readSecret(n.fsys, n.root); err != nil || n.o.TLS != nil {
		return withdraw, err
	}
	own := filepath.Join(n.root, nodeDir, secretFile)
	if n.secret == "" {
		n.o.Logger.Warn("the node port has neither TLS nor a secret, so anyone who reaches it can read and change the "+
			"streams; stop all nodes, and give each this file with the same random text", "file", own)
		return withdraw, nil
	}
	path, err := sharedSecretPath(n.id.Cluster, n.id.Node)
	if err == nil {
		err = secret.Save(path, n.secret)
	}
	if err != nil { // a service may have no home directory
		n.o.Logger.Info("a node that joins needs a copy of this file", "file", own, "err", err)
		return withdraw, nil
	}
	return func() { _ = os.Remove(path) }, nil // a leftover file is private, and the next start replaces it
}
