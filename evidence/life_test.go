package evidence

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func is(t testing.TB, err, want error, text string) {
	t.Helper()
	if !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want %v with %q", err, want, text)
	}
}

func failure[T any](_ T, err error) error { return err }

func TestAuditLog(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 10})
	r.learn(1)
	r.enable()
	r.append(25)
	must(r.s.As("alice").Alter(stream.Change{Schema: &addFee}))
	must(r.s.As("bob").Retain(retention.Policy{BeforeSeq: 20}, false))
	if got, want := r.kinds(), "start schema string alter schema completed delete completed"; got != want {
		t.Fatalf("the audit log is %q, want %q", got, want)
	}
	entries := must(r.log.Entries(t.Context(), 3, 4))
	if entries[0].Principal != "alice" || entries[0].Settings.SchemaVersion != 2 ||
		entries[3].Principal != "bob" || entries[3].Ranges[0] != (Range{0, 20}) {
		t.Errorf("entries: %+v", entries)
	}
	if removed := must(verifyOn(r.fs)).Removed; len(removed) != 1 || removed[0].Principal != "bob" {
		t.Errorf("removed: %+v", removed)
	}
}

func TestWriterWithoutKey(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 10})
	c := r.enable()
	check(r.s.Close())
	r.s = must(streamtest.Open(r.fs, dir, stream.OpenOptions{}))
	r.append(25)
	is(t, failure(r.s.Alter(stream.Change{Capacity: new(20)})), stream.ErrNoSigner, dir)
	is(t, failure(r.s.Retain(retention.Policy{BeforeSeq: 20}, false)), stream.ErrNoSigner, "key")
	if report := must(verifyOn(r.fs, c)); report.Unsigned != 25 || len(report.Removed) > 0 {
		t.Errorf("%+v", report)
	}
	check(reading(r.fs, r.o, func(l *Log) error { // another process has the key
		if s := must(l.Status(t.Context())); s.Unsigned() != 25 || s.Unanchored() != 25 {
			t.Errorf("before: %+v", s)
		}
		must(l.Checkpoint(t.Context()))
		if s := must(l.Status(t.Context())); s.SignedSeq != 25 || s.Unanchored() != 0 {
			t.Errorf("after: %+v", s)
		}
		return nil
	}))
}

func TestRefusedSettings(t *testing.T) {
	for text, o := range map[string]stream.Options{
		"compacted": {Compaction: stream.Compaction{Key: "sym"}}, "sync interval": {Durability: stream.Os},
	} {
		r := newRig(t, o)
		is(t, failure(Enable(t.Context(), r.s, r.o)), stream.ErrOption, text)
		if _, err := r.fs.Stat(evidencelog.Folder(dir)); err == nil {
			t.Errorf("%s: the refusal left a folder", text)
		}
	}
	r := newRig(t, stream.Options{})
	is(t, failure(r.s.Alter(stream.Change{Evidence: true})), stream.ErrOption, "evidence init")
	is(t, failure(verifyOn(r.fs)), ErrDisabled, dir)
	is(t, failure(Enable(t.Context(), r.s, Options{})), ErrKey, "none")
	r.enable()
	is(t, failure(r.s.Alter(stream.Change{Durability: new(stream.Os)})), stream.ErrOption, "sync interval")
}

func TestKeyRotation(t *testing.T) {
	r := newRig(t, stream.Options{})
	r.append(3)
	monday := r.enable()
	with := func(keys ...Key) (Checkpoint, error) {
		r.o.Keys = keys
		r.reopen(r.fs)
		r.append(1)
		return r.log.Checkpoint(t.Context())
	}
	is(t, failure(with(successor)), ErrKey, "rotate")
	both := PublicKeys{venue.Public, successor.Public}
	if signers := must(must(with(successor, venue)).Verify(both)); len(signers) != 2 {
		t.Errorf("the rotation is signed by %v", signers)
	}
	tuesday := must(with(successor))
	is(t, failure(tuesday.Verify(trusted)), ErrSignature, "successor")
	must(verifyOn(r.fs, monday)) // the old key vouches for the new one
	is(t, failure(with(venue)), ErrKey, "retired")
	is(t, failure(with(venue, successor)), ErrKey, "retired")
}

// Someone who can write to the disk but has no key must not get the signer to adopt anything.
func TestSignerRefusesForgedFrames(t *testing.T) {
	for _, e := range []Entry{{Kind: KindDelete, Ranges: []Range{{0, 5}}},
		{Kind: KindKeys, AddKeys: PublicKeys{intruder.Public}}} {
		r := newRig(t, stream.Options{})
		r.append(5)
		r.enable()
		r.checkpoint()
		d := r.log.newDraft(t.Context(), r.log.t, nil)
		d.signers = []Key{intruder}
		d.add(e)
		is(t, d.commit(), ErrTampered, "intruder")
		r.reopen(r.fs)
		r.append(1)
		is(t, failure(r.log.Checkpoint(t.Context())), ErrTampered, "intruder")
		is(t, failure(verifyOn(r.fs)), ErrTampered, "intruder")
	}
}

func TestRestoredImageStopsSigning(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 100})
	r.append(150)
	before := r.enable()
	image := r.disk.Kill()
	r.append(50)
	lost := r.checkpoint()
	r.reopen(image.FS())
	is(t, failure(r.log.Checkpoint(t.Context())), ErrTampered, "ends before record 150")
	r.append(60)
	is(t, failure(r.log.Checkpoint(t.Context())), ErrTampered, "differ")
	is(t, failure(r.s.Retain(retention.Policy{BeforeSeq: 100}, false)), ErrTampered, "new generation")
	is(t, failure(r.log.NewGeneration(t.Context(), Start{})), stream.ErrOption, "reason")

	second := must(r.log.NewGeneration(t.Context(), Start{Reason: "restored"}))
	start := must(r.log.Entries(t.Context(), 0, 1))[0]
	if second.Generation != 2 || second.Size != 210 || start.Previous != lost || start.Reason != "restored" {
		t.Fatalf("%+v after %+v", second, start)
	}
	must(r.s.Retain(retention.Policy{BeforeSeq: 100}, false))
	if report := must(verifyOn(r.fs, before, second)); len(report.Notes) != 1 || report.Verified != 110 {
		t.Errorf("%+v", report)
	}
	r.proves(120, before)
	is(t, failure(verifyOn(r.fs, lost)), ErrTampered, "differ")
}

func TestAnchorFailures(t *testing.T) {
	r := newRig(t, stream.Options{})
	r.enable()
	r.checkpoint()
	r.append(5)
	r.anchor.fail = syscall.EIO
	c, err := r.log.Checkpoint(t.Context())
	if is(t, err, ErrAnchor, dir); c.Size != 5 || must(r.log.Status(t.Context())).Unanchored() != 5 {
		t.Errorf("%+v", c)
	}
	r.reopen(r.fs)
	r.append(1)
	if c, err = r.log.Checkpoint(t.Context()); !errors.Is(err, ErrAnchor) || !c.IsZero() {
		t.Errorf("signed without comparing with the anchor: %+v, %v", c, err)
	}
	r.anchor.fail = nil
	if r.checkpoint(); must(r.log.Status(t.Context())).Unanchored() != 0 {
		t.Error("still not anchored")
	}
}

func TestDirAndCommandAnchors(t *testing.T) {
	anchors := []Anchor{DirAnchor(t.TempDir())}
	if runtime.GOOS != "windows" {
		script := `cd "$0"; case $1 in put) mkdir -p $2; cat >$3;;
			latest) f=$(ls $2/* | tail -n 1); cat ${f:-/dev/null};; esac`
		anchors = append(anchors, CommandAnchor{"sh", "-c", script, t.TempDir()})
		is(t, failure(must(Open(newRig(t, stream.Options{}).s, Options{})).latestOf(t.Context(),
			CommandAnchor{"sh", "-c", "echo full >&2; exit 3"})), ErrAnchor, "full")
	}
	r := newRig(t, stream.Options{})
	r.o.Anchors = anchors
	r.enable()
	for _, n := range []int{9, 1, 90} { // names must sort by number
		r.append(n)
		c := r.checkpoint()
		for _, a := range anchors {
			if got := must(a.Latest(t.Context(), c.Stream)); got != c || a.Put(t.Context(), c) != nil {
				t.Fatalf("%T has %v, want %v", a, got, c)
			}
		}
	}
	forked := r.checkpoint()
	forked.Root[0]++
	is(t, anchors[0].Put(t.Context(), forked), ErrTampered, "another checkpoint")
	is(t, failure(DirAnchor(filepath.Join(t.TempDir(), "unmounted")).Latest(t.Context(), [16]byte{})), os.ErrNotExist, "")
}

// lose removes a sealed segment and lists it as lost, as repair does.
func (r *rig) lose(from, to uint64) {
	drops := metafile.Drops{ID: metafile.FormatID(r.s.Info().ID)}.Add(metafile.Drop{From: from, To: to, Reason: "repair"})
	check(r.s.Close())
	check(r.fs.Remove(dir + "/" + segment.Name(from)))
	check(disk.Replace(r.fs, dir+"/"+metafile.DropsFile, disk.Content(must(drops.Encode()))))
	r.reopen(r.fs)
}

func TestLostRecords(t *testing.T) {
	for _, signed := range []bool{false, true} {
		r := newRig(t, stream.Options{Capacity: 100})
		r.enable()
		r.append(650)
		check(r.s.Seal())
		want := KindGap
		if signed {
			r.checkpoint()
		}
		r.lose(200, 300)
		if c := r.checkpoint(); signed {
			report, err := verifyOn(r.fs, c)
			if is(t, err, ErrTampered, "200 to 299 are missing"); report.Affected[0] != (Range{200, 300}) {
				t.Errorf("affected: %v", report.Affected)
			}
			if lost := must(r.log.RecordRepair(t.Context(), "", "bad disk")); len(lost) != 1 || lost[0] != (Range{200, 300}) {
				t.Errorf("lost: %v", lost)
			}
			want = KindRepair
		}
		c := r.checkpoint()
		report := must(verifyOn(r.fs, c))
		if report.Verified != 550 || len(report.Removed) != 1 || report.Removed[0].Kind != want {
			t.Errorf("%+v", report)
		}
		r.proves(199, c)
		r.proves(300, c)
		is(t, failure(r.log.Prove(t.Context(), 250, c)), stream.ErrDropped, "")
	}
}

// A restore may cut the records into other segments than those that were hashed.
func TestDeletionInsideAStoredSubtree(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 1000})
	r.append(600)
	r.enable()
	c := r.checkpoint()
	f := &forgery{settings: metafile.Stream{ID: metafile.FormatID(c.Stream), Schema: fills, Capacity: forgedCapacity,
		Durability: "commit", Layout: "columns", Evidence: true}}
	for seq := range uint64(600) {
		f.rows = append(f.rows, r.rows[seq])
	}
	restored := sim.New().FS()
	f.write(restored)
	check(sim.Copy(restored, evidencelog.Folder(dir), r.fs, evidencelog.Folder(dir)))
	r.reopen(restored)
	must(r.s.Retain(retention.Policy{BeforeSeq: 300}, false))
	r.proves(300, c)
	if report := must(verifyOn(r.fs, c)); report.Verified != 300 {
		t.Errorf("%+v", report)
	}
}

// Appends, background signing, standing retention, backups and verification all run at once.
func TestServeWhileBusy(t *testing.T) {
	path, copied := filepath.Join(t.TempDir(), "fills"), filepath.Join(t.TempDir(), "copy")
	anchor := DirAnchor(t.TempDir())
	o := Options{Keys: []Key{venue}, Anchors: []Anchor{anchor}, Interval: 20 * time.Millisecond}
	s := must(stream.Create(path, stream.Options{Schema: fills, Capacity: 300, Durability: stream.Sealed,
		Evidence: Serve(o), Retention: retention.Policy{KeepRecords: 1000}, OnEvent: func(e stream.Event) {
			if e.Err != nil && e.Kind != stream.EventWriteStall {
				t.Errorf("%s: %v", e.Kind, e.Err)
			}
		}}))
	first := must(Enable(t.Context(), s, o))
	verify := func(path string, against ...Checkpoint) Report {
		reader := must(stream.OpenReader(path))
		defer reader.Close()
		report, err := must(Open(reader, Options{})).Verify(t.Context(), VerifyOptions{Against: against, Keys: trusted})
		if err != nil {
			t.Error(err)
		}
		return report
	}
	for range 6 {
		var work sync.WaitGroup
		for range 2 {
			work.Go(func() {
				for range 20 {
					_, _, err := s.Append(make([]byte, 25*fills.Width()))
					check(err)
				}
			})
		}
		work.Go(func() { verify(path, first, must(Of(s).Checkpoint(t.Context()))) })
		must(stream.Backup(t.Context(), path, copied))
		verify(copied, first)
		work.Wait()
	}
	if stats := must(s.Stats()).Evidence; stats == nil || stats.SignedSeq < 5000 || stats.Failures > 0 {
		t.Errorf("%+v", stats)
	}
	check(s.Close())
	last := must(anchor.Latest(t.Context(), first.Stream))
	if report := verify(path, last); last.Size != 6000 || report.Verified >= 2000 || len(report.Removed) == 0 {
		t.Errorf("anchored %d: %+v", last.Size, report)
	}
	check(stream.Remove(path))
	if _, err := os.Stat(path); err == nil {
		t.Error("Remove left the directory")
	}
}
