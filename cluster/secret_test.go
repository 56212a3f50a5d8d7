package cluster

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/poll"
)

func TestJoinNeedsTheSecret(t *testing.T) {
	shared := t.TempDir()
	t.Setenv("XDG_RUNTIME_DIR", shared)
	b := newBench(t, 2)
	own, err := readSecret(disk.OS(), b.dirs[1], secretFile)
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

// A cluster of an earlier release has no secret. It continues without one while a member is down, and then gets one.
func TestLeaderIssuesTheSecret(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	b := newBench(t, 3)
	for i := range 3 {
		b.stop(i)
		b.ok(os.Remove(filepath.Join(b.dirs[i], nodeDir, secretFile)))
	}
	b.start(0)
	b.start(1)
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	joined := b.join()
	b.equal(b.nodes[joined].secret.required(), "")

	b.start(2)
	for i := range 4 {
		poll.Until(t, "the secret", func() bool { return b.nodes[i].secret.required() != "" })
	}
	for i := range 4 {
		b.stop(i)
		saved, err := readSecret(disk.OS(), b.dirs[i], secretFile)
		b.ok(err)
		b.start(i)
		b.equal(saved, b.nodes[0].secret.required())
	}
	b.ok(b.leader().Create(b.ctx, "fills", smallOrders))

	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // as for another user
	j := JoinOptions{Members: []string{b.leader().id.Address}, Learner: true}
	_, err := Join(b.ctx, t.TempDir(), j, Options{Listen: "127.0.0.1:0", logBytes: 1 << 20})
	b.is(err, ErrSecret)
}
