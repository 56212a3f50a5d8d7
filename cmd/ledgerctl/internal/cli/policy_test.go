package cli

import (
	"io"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"example.com/ledger/control"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// aged creates a stream with two sealed segments of 1970.
func (w workspace) aged(dir string) {
	w.run("create " + dir + " --field sym:u32 --capacity 2")
	w.feed("append "+dir, "1Z,1", "2Z,1", "3Z,1", "4Z,1")
	w.run("seal " + dir)
}

// A terminalUser answers the first question.
type terminalUser struct {
	strings.Builder
	keys   io.WriteCloser
	answer func() string
}

func (u *terminalUser) Write(b []byte) (int, error) {
	if strings.Contains(string(b), "[y/N]") {
		_, _ = io.WriteString(u.keys, u.answer()+"\n")
		_ = u.keys.Close()
	}
	return u.Builder.Write(b)
}

// atTerminal requires the exit code of a command, and a part of what it says.
func (w workspace) atTerminal(wantCode int, want, line string, answer func() string) {
	w.Helper()
	in, keys, err := os.Pipe()
	w.check(err)
	defer func() { _, _ = in.Close(), keys.Close() }()
	user := &terminalUser{keys: keys, answer: answer}
	a := &app{in: in, out: newOutput(io.Discard), errs: user, inTerminal: true, errTerminal: true}
	if code := a.run(w.Context(), strings.Fields(line)); code != wantCode || !strings.Contains(user.String(), want) {
		w.Fatalf("%s: exit code %d, want %d and %q: %s", line, code, wantCode, want, user)
	}
}

func declining() string { return "no" }

func TestAlterAsksOnlyIfAWriterRuns(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("there is no control socket")
	}
	w := newWorkspace(t)
	w.aged("s")
	w.atTerminal(0, "keeps records for 6 minutes", "alter s --max-age 6m", declining)
	w.run("alter s --keep-all")
	w.feed("append s", "5Z,1")
	s, err := stream.Open("s", stream.OpenOptions{Control: control.Serve})
	w.check(err)
	defer func() { w.check(s.Close()) }()
	w.atTerminal(1, "at once drop 4 records from", "alter s --max-age 6m", declining)
	w.atTerminal(1, "at once drop 5 records from", "alter s --max-age 6m --capacity 8", declining)
	w.atTerminal(0, "altered", "alter s --keep-records 100", declining)
	w.atTerminal(0, "at once drop 4 records", "alter s --max-age 6m --yes", declining)
	w.run("alter s --keep-all --capacity 8") // this seal must not apply the old policy
	w.run("seal s")
	w.run("get s 4")
	w.tierSays(0, "at once drop", "alter s --max-age 6m")
}

func TestServerCountsAsAWriterAndLogsItsDrops(t *testing.T) {
	w := newWorkspace(t)
	w.aged("data/s")
	log, err := os.Create("log")
	w.check(err)
	defer func() { w.check(log.Close()) }()
	r, err := server.OpenRegistry("data", server.RegistryOptions{BackgroundInterval: 10 * time.Millisecond,
		Logger: slog.New(slog.NewTextHandler(log, nil))})
	w.check(err)
	defer func() { w.check(r.Close()) }()
	defer disk.MarkServed(".")()
	if marks := disk.Served("."); marks {
		poll.Until(t, "the server's mark", func() bool { return disk.Served("data") })
		w.atTerminal(1, "at once drop 4 records", "alter data/s --max-age 6m", declining)
		w.check(os.Mkdir("links", 0o700))
		w.check(os.Symlink("../data/s", "links/s"))
		w.atTerminal(1, "at once drop 4 records", "alter links/s --max-age 6m", declining)
	}
	w.run("alter data/s --max-age 6m")
	poll.Until(t, "the log", func() bool { return strings.Contains(string(w.read("log")), "records=4 rule=max-age") })
}

func TestRetainDropsOnlyWhatWasConfirmed(t *testing.T) {
	w := newWorkspace(t)
	w.aged("s")
	w.atTerminal(0, "dropped 1 segment", "retain s --keep-records 2", func() string {
		w.feed("append s", "5Z,1", "6Z,1")
		return "yes"
	})
}

func TestErasureOfLapsedRecordsIsConfirmed(t *testing.T) {
	w := newWorkspace(t)
	all := w.tieredAt("s", "")
	url := w.bucketURL("bucket")
	w.run("consumers s --name risk --position 4 --hold 100")
	w.run("tier set s --keep-days 7", url)
	w.tierSays(0, "consumer risk holds the records from 4 on", "tier expire s --yes")
	w.tierSays(0, "would erase 6 expired records", "tier expire s --keep-days 7 --dry-run")
	w.tierSays(1, "permanently erase 6 expired records", "tier expire s --keep-days 7")
	w.run("tier set s --keep-days 0", url)
	if got := w.run("dump s"); got != all {
		t.Errorf("got %s, want %s", got, all)
	}
}

func TestTierSetRecordsARaiseAtOnce(t *testing.T) {
	w := newWorkspace(t)
	w.tieredAt("old", "")
	url := w.bucketURL("bucket")
	w.run("alter old --max-age 1d")
	w.run("tier set old --keep-days 7", url)
	w.check(os.CopyFS("new", os.DirFS("old")))
	w.check(os.Rename("old", "unseen")) // as for a copy on another machine
	w.run("tier set new --keep-days 99999", url)
	w.check(os.Rename("unseen", "old"))
	w.run("tier upload old")
	w.tierSays(0, "another copy of this directory", "tier expire old --yes")
	w.tierSays(0, "keeps the records from 0 on", "tier expire old --yes")
	w.tierSays(0, "alter restored --keep-all", "tier restore --stream old", url, "restored")
	w.tierSays(0, "has not reached the bucket", "tier set restored --keep-days 0", url)
}

func TestRmNamesHoldsAndTheTargetOfALink(t *testing.T) {
	w := newWorkspace(t)
	w.aged("real")
	w.run("consumers real --name risk --position 1 --hold 100")
	if err := os.Symlink("real", "link"); err != nil {
		t.Skip(err)
	}
	w.atTerminal(1, "consumer risk holds 3 unread records", "rm link", declining)
	w.atTerminal(1, "remove real and the link link to it", "rm link", declining)
	w.tierSays(0, "removed real and the link", "rm link/ --yes")
	if _, err := os.Lstat("link"); err == nil {
		t.Error("the link is left")
	}
}

func TestTierSetWithoutEffectLeavesTheBucketAlone(t *testing.T) {
	w := newWorkspace(t)
	w.aged("production")
	url := w.bucketURL("bucket")
	w.run("tier set production --keep-days 7", url)
	w.tierSays(0, "has not reached the bucket", "tier set production --keep-days 0", url)
	w.run("tier upload production")
	w.check(os.CopyFS("test", os.DirFS("production")))
	w.run("tier set test --keep-days 7", url)
	w.run("tier restore --stream production", url, "restored")
}
