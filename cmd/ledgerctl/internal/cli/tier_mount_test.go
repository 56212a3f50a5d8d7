package cli

import (
	"errors"
	"os"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

func (w workspace) unmount(dir string) {
	w.check(errors.Join(os.Rename(dir, dir+".away"), os.Mkdir(dir, 0o700)))
}

func TestTierCommandsRefuseAMountPoint(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	want := w.tieredAt("a", "")
	w.run("create new --field sym:u32")
	w.run("create sets/idle --field sym:u32 --partitions 2 --key sym")
	w.setTier("sets/idle")
	w.unmount("bucket")
	url := w.bucketURL("bucket")
	for _, line := range []string{"tier upload a", "tier status a", "tier heal a --bucket", "dump a",
		"tier upload sets/idle", "tier verify sets/idle"} {
		w.tierSays(1, "mount it", line)
	}
	w.tierSays(3, "mount it", "tier verify a")
	w.tierSays(1, "mount it", "tier set a", url)
	w.tierSays(1, "mount it", "tier set new", url)
	w.check(errors.Join(os.Remove("bucket"), os.Rename("bucket.away", "bucket")))
	if got := w.run("dump a"); got != want {
		t.Errorf("with the share back: %s", got)
	}

	w.check(errors.Join(os.RemoveAll("bucket"), os.Mkdir("bucket", 0o700)))
	w.tierSays(0, "starts a new archive", "tier set a --yes", url)
	w.run("tier upload a")
}

func TestBackupRefusesAnEmptyDestination(t *testing.T) {
	for _, flags := range []string{"", "--partitions 2 --key sym"} {
		w := newWorkspace(t)
		w.run("create a --field sym:u32 " + flags)
		w.tierSays(0, "", "backup -q a mnt/monday")
		w.tierSays(0, "", "backup -q a mnt/monday")
		w.tierSays(0, "", "backup -q a mnt/tuesday")
		w.unmount("mnt")
		w.tierSays(1, "mount its share", "backup -q a mnt/wednesday")
		w.tierSays(1, "with --start-over", "backup -q a mnt/monday")
		w.tierSays(0, "", "backup -q a mnt/monday --start-over")
	}
}
