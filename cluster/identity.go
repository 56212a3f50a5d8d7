package cluster

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// What a node keeps besides its streams. No stream has a name that begins with a dot.
const (
	nodeDir        = metafile.NodeDir
	identityFile   = metafile.NodeFile
	checkpointFile = "checkpoint.json"
	logDir         = "log"
)

// An identity is who a node is: the content of node.json. It lives with the log: who has
// lost the one has lost the other, and joins as somebody new.
type identity struct {
	Version int    `json:"version"`
	Cluster string `json:"cluster"` // 32 hex digits; "" while the node is joining
	Node    uint64 `json:"node"`
	Token   string `json:"token"`   // of the directory
	Address string `json:"address"` // where other nodes reach it
}

func randomID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

func readIdentity(fsys disk.FS, root string) (identity, error) {
	var id identity
	path := filepath.Join(root, nodeDir, identityFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return id, fmt.Errorf("%w: %s", ErrNoCluster, root)
	}
	if err == nil {
		err = metafile.DecodeSidecar(path, b, &id)
	}
	return id, err
}

// Address returns where other nodes reach the one in the directory root, by what it told them
// last. Errors: ErrNoCluster, stream.ErrCorrupt.
func Address(root string) (string, error) {
	id, err := readIdentity(disk.OS(), root)
	if err == nil && id.Cluster == "" {
		err = fmt.Errorf("%w: %s hasn't joined one yet", ErrNoCluster, root)
	}
	return id.Address, err
}

// ID returns the ID of the cluster that the node in the directory root belongs to, or "" while the
// node is joining. Errors: ErrNoCluster, stream.ErrCorrupt.
func ID(root string) (string, error) {
	id, err := readIdentity(disk.OS(), root)
	return id.Cluster, err
}

func (id identity) write(fsys disk.FS, root string) error {
	b, err := metafile.EncodeSidecar(id)
	if err != nil {
		return err
	}
	return disk.Replace(fsys, filepath.Join(root, nodeDir, identityFile), disk.Content(b))
}

func readCheckpoint(fsys disk.FS, root string) (*state.State, error) {
	path := filepath.Join(root, nodeDir, checkpointFile)
	// A process that died may have replaced it, and its name isn't on disk yet. The log is going
	// to be cut by what it says.
	if err := fsys.SyncDir(filepath.Dir(path)); err != nil {
		return nil, err
	}
	b, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return new(state.State), nil
	}
	if err != nil {
		return nil, err
	}
	return state.Decode(path, b)
}

func writeCheckpoint(fsys disk.FS, root string, b []byte) error {
	return disk.Replace(fsys, filepath.Join(root, nodeDir, checkpointFile), disk.Content(b))
}

// prepare makes a new node's directory. One that has a node is refused.
func prepare(fsys disk.FS, root string) error {
	if err := checkFinished(fsys, root); err != nil {
		return err
	}
	if err := checkNoBackup(fsys, root); err != nil {
		return err
	}
	if _, err := readIdentity(fsys, root); !errors.Is(err, ErrNoCluster) {
		return errors.Join(fmt.Errorf("%w: %s has a node", ErrExists, root), err)
	}
	if disk.IsOS(fsys) {
		if err := backup.CheckOutside(root); err != nil {
			return err
		}
	}
	for _, dir := range []string{root, filepath.Join(root, nodeDir), filepath.Join(root, nodeDir, logDir)} {
		if err := fsys.Mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err := fsys.SyncDir(filepath.Dir(dir)); err != nil {
			return err
		}
	}
	return nil
}
