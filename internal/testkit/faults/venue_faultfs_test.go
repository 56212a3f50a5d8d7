//go:build faultfs && linux

package faults

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A venue is a cluster of three with all features on, and the things around it that can fail.
type venue struct {
	*group
	archive, anchor *share
	s3              *s3Mock

	fills  *feed // a stream whose bucket is on the archive's share
	trades *feed // a set of partitions whose bucket is in s3
	book   *feed // a compacted stream, which can have neither evidence nor a bucket

	added      int // fields that were added to each stream
	partitions int // of trades

	ctx      context.Context // ends the consumers
	cancel   context.CancelFunc
	stopping atomic.Bool // ends the producers
	mayFail  atomic.Bool // appends may need the faulty node
	work     sync.WaitGroup
}

// accusation matches what a node or a command must never say here: nobody damages a file.
var accusation = regexp.MustCompile(`(?im)^.*(tampering|tampered|corrupt|diverge|panic).*$`)

// answerTime is how long a request may take. One that takes longer is tried again.
const answerTime = 20 * time.Second

// newVenue starts the cluster and its load.
func newVenue(t *testing.T, kind, binary string) *venue {
	t.Helper()
	v := &venue{group: emptyGroup(t, kind), archive: newShare(t), anchor: newShare(t), partitions: 2}
	v.s3 = &s3Mock{objects: make(map[string]s3Object)}
	v.env = []string{"HOME=" + v.files, "XDG_CACHE_HOME=" + v.files, "TMPDIR=" + v.files,
		"AWS_ACCESS_KEY_ID=made-up", "AWS_SECRET_ACCESS_KEY=made-up-secret", "AWS_PROFILE=", "AWS_SESSION_TOKEN=",
		"LEDGER_CA=" + v.file("cert"), "LEDGER_TOKEN_FILE=" + v.file("token")}
	v.flags = func(m *machine) []string {
		return []string{"--evidence-key", m.signer() + ".key", "--anchor", v.anchor.point,
			"--evidence-interval", "1s", "--election-timeout", "1s"}
	}
	for id := range byte(3) {
		m := &machine{g: v.group, space: v.net.space(t, id+1), binary: binary}
		v.s3.listen(t, m.space)
		v.must(m, "evidence", "keygen", m.signer())
		v.add(binary)
	}
	v.well()
	v.create()
	v.ctx, v.cancel = context.WithCancel(context.Background())
	t.Cleanup(v.halt)
	v.fills = v.newFeed("fills")
	v.trades = v.newFeed("trades")
	v.book = v.newFeed("book")
	for _, f := range v.feeds() {
		v.work.Go(f.produce)
	}
	for _, f := range v.tiered() {
		v.work.Go(f.consume)
	}
	return v
}

// create makes the streams.
func (v *venue) create() {
	v.t.Helper()
	m := v.machines[0]
	for name, flags := range map[string][]string{
		"fills":  {"--keep-records", "512"},
		"trades": {"--keep-records", "512", "--partitions", fmt.Sprint(v.partitions), "--key", "account"},
		"book":   {"--compact-by", "account"},
	} {
		args := []string{"create", v.url(m, name), "--field", "id:u64", "--field", "account:u32", "--field", "sym:u32",
			"--capacity", "256"}
		v.must(m, append(args, flags...)...)
	}
	v.must(m, "tier", "set", filepath.Join(m.dir(), "fills"), "file://"+v.archive.point)
	v.must(m, "tier", "set", filepath.Join(m.dir(), "trades"), "s3://archive/venue", "--endpoint", "http://"+s3Address,
		"--region", "us-east-1", "--path-style")
	for _, name := range []string{"fills", "trades"} {
		v.must(m, "evidence", "init", v.url(m, name))
	}
}

// halt ends the load without waiting for answers.
func (v *venue) halt() {
	v.stopping.Store(true)
	v.cancel()
	v.work.Wait()
}

func (v *venue) feeds() []*feed  { return []*feed{v.fills, v.trades, v.book} }
func (v *venue) tiered() []*feed { return []*feed{v.fills, v.trades} }

func (g *group) file(name string) string { return filepath.Join(g.files, name) }

// signer is the path of the machine's keys for evidence, without .key or .pub.
func (m *machine) signer() string { return m.g.file(fmt.Sprint("signer", m.space.id)) }

// from returns all machines, with one of them first.
func (g *group) from(first *machine) (all []*machine) {
	for i := range g.machines {
		all = append(all, g.after(first, i))
	}
	return all
}

// url is a stream's location for a client that tries one machine first.
func (v *venue) url(first *machine, name string) string {
	var addresses []string
	for _, m := range v.from(first) {
		addresses = append(addresses, m.service())
	}
	return "ledger://" + strings.Join(addresses, ",") + "/" + name
}

// ctl runs ledgerctl as a user on a machine, and returns its standard output.
func (v *venue) ctl(m *machine, limit time.Duration, args ...string) (string, error) {
	v.t.Helper()
	cmd := exec.Command(m.binary, args...)
	cmd.Env = v.env
	var out, said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &said
	if err := m.space.start(cmd); err != nil {
		return "", err
	}
	defer unless(limit, func() { _ = cmd.Process.Kill() })()
	err := cmd.Wait()
	if code := cmd.ProcessState.ExitCode(); code == 2 || code == 3 || accusation.Match(said.Bytes()) {
		v.t.Fatalf("seed %d: %s: %v: %s%s", *seed, args, err, &said, out.Bytes()[:min(out.Len(), 2000)])
	}
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, &said)
	}
	return out.String(), nil
}

// must repeats a command until it succeeds: a loaded machine may cause an election at any time.
func (v *venue) must(m *machine, args ...string) (out string) {
	v.t.Helper()
	tried := false
	v.eventually(strings.Join(args, " "), func() (err error) {
		out, err = v.ctl(m, answerTime, args...)
		if err != nil && !tried {
			v.t.Logf("repeating %s: %v", args, err)
		}
		if err != nil && tried && args[0] == "create" && strings.Contains(err.Error(), "exists") {
			return nil // only the answer was lost
		}
		tried = true
		return err
	})
	return out
}

// heard checks an error that a client may get.
func (v *venue) heard(what string, err error) {
	if accusation.MatchString(err.Error()) {
		v.t.Errorf("seed %d: %s: %v", *seed, what, err)
	}
}

// said returns all that a machine has logged.
func (m *machine) said() []byte {
	m.g.t.Helper()
	text, err := os.ReadFile(m.log.Name())
	check(m.g.t, err)
	return text
}

// listening returns a function that fails until one of the machines has logged a text, from now on.
func listening(machines ...*machine) func(text string) error {
	var before []int
	for _, m := range machines {
		before = append(before, len(m.said()))
	}
	return func(text string) error {
		for i, m := range machines {
			if bytes.Contains(m.said()[before[i]:], []byte(text)) {
				return nil
			}
		}
		return fmt.Errorf("no node has logged %q", text)
	}
}

// A share is a file system that all machines have at the same mount point.
type share struct {
	t      *testing.T
	source string
	point  string
	bare   *os.File // the directory below the mount
}

func newShare(t *testing.T) *share {
	t.Helper()
	s := &share{t: t, source: tmpfs(t, "size=512m"), point: t.TempDir()}
	var err error
	s.bare, err = os.Open(s.point)
	check(t, err)
	s.mount()
	t.Cleanup(func() {
		_ = unix.Unmount(s.point, unix.MNT_DETACH)
		_ = s.bare.Close()
	})
	return s
}

func (s *share) mount() {
	s.t.Helper()
	check(s.t, unix.Mount(s.source, s.point, "", unix.MS_BIND, ""))
}

// vanish leaves the mount point of a share that is in use.
func (s *share) vanish() {
	s.t.Helper()
	entries, err := os.ReadDir(s.point)
	check(s.t, err)
	if len(entries) == 0 {
		s.t.Fatalf("nothing was written to the share at %s", s.point)
	}
	check(s.t, unix.Unmount(s.point, unix.MNT_DETACH))
}

// untouched fails if the bare mount point has a file.
func (s *share) untouched() error {
	_, err := s.bare.Seek(0, 0)
	check(s.t, err)
	names, err := s.bare.Readdirnames(0)
	check(s.t, err)
	if len(names) > 0 {
		return errors.New("written into the bare mount point: " + strings.Join(names, " "))
	}
	return nil
}
