//go:build unix

package restore

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/tier"
)

func TestRootRestoresForTheOwnerOfTheDirectory(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	t.Parallel()
	const service = 65534
	s, dest := newScene(t), t.TempDir()
	parts := fillForPowerCut(s)
	check(os.Chown(dest, service, service))
	got := s.restore(Options{Backups: []string{s.backup}, Buckets: []tier.Settings{s.bucket}, Dest: dest})
	if len(got.times) != parts {
		t.Fatalf("restored %v: %s", got.times, got.said)
	}
	check(filepath.Walk(dest, func(path string, info fs.FileInfo, err error) error {
		if st, ok := must(info, err).Sys().(*syscall.Stat_t); !ok || st.Uid != service {
			t.Errorf("%s does not belong to the service", path)
		}
		return nil
	}))
}

func TestServerListsADirectoryThatItCannotRead(t *testing.T) {
	if os.Geteuid() == 0 {
		t.Skip("root reads everything")
	}
	t.Parallel()
	s := newScene(t)
	s.createIn(s.root, "fills")
	check(os.Chmod(filepath.Join(s.root, "fills"), 0))
	defer func() { check(os.Chmod(filepath.Join(s.root, "fills"), 0o700)) }()
	registry := must(server.OpenRegistry(s.root, server.RegistryOptions{}))
	defer func() { check(registry.Close()) }()
	if names := must(registry.Names()); !slices.Equal(names, []string{"fills"}) {
		t.Errorf("the server lists %v", names)
	}
}
