package cluster

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"example.com/ledger/internal/base/disk"
)

func TestJoinNeedsTheSecret(t *testing.T) {
	shared := t.TempDir()
	t.Setenv("XDG_RUNTIME_DIR", shared)
	b := newBench(t, 2)
	own, err := readSecret(disk.OS(), b.dirs[1])
	b.ok(err)
	info, err := os.Stat(filepath.Join(b.dirs[1], nodeDir, secretFile))
	b.ok(err)
	b.equal(own != "" && (info.Mode().Perm() == 0o600 || runtime.GOOS == "windows"), true)

	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // as for another user
	root, j := t.TempDir(), JoinOptions{Members: []string{b.leader().id.Address}, Learner: true}
	o := Options{Listen: "127.0.0.1:0", logBytes: 1 << 20}
	_, err = Join(b.ctx, root, j, o)
	b.is(err, ErrSecret)
	b.equal(len(b.leader().Status().Members), 2)

	b.ok(os.WriteFile(filepath.Join(root, nodeDir, secretFile), []byte(own), 0o600))
	n, err := Join(b.ctx, root, j, o)
	b.ok(err)
	b.ok(n.Close())

	b.stop(0)
	b.stop(1)
	left, err := os.ReadDir(filepath.Join(shared, "ledger"))
	b.ok(err)
	b.equal(len(left), 0)
}

// A cluster of an earlier release has no secret, and its nodes must still reach each other and admit new ones.
func TestClusterWithoutASecretContinues(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	b.stop(0)
	b.ok(os.Remove(filepath.Join(b.dirs[0], nodeDir, secretFile)))
	b.start(0)
	joined := b.join()
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.ok(b.nodes[joined].Barrier(b.ctx))
	b.equal(b.nodes[joined].secret, "")
}
