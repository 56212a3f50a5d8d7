package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

const (
	withKey     = " --evidence-key venue.key"
	againstOld  = " --against old.checkpoint --pubkey venue.pub"
	importTexts = " in.csv --preset csv --time-column ts --map sym=sym:text"
)

// signedWorkspace has the stream s with six signed records, and old.checkpoint.
func signedWorkspace(t *testing.T, flags string) workspace {
	w := newWorkspace(t)
	w.run("evidence keygen venue")
	w.run("create s --field sym:u32 --capacity 3 " + flags + withKey)
	w.feed("import s"+importTexts+withKey, "1Z,a", "2Z,b", "3Z,c", "4Z,d", "5Z,e", "6Z,f")
	w.run("seal s" + withKey)
	w.saveCheckpoint("s")
	return w
}

func (w workspace) saveCheckpoint(dir string) {
	w.Helper()
	code, out, errs := command(w.T, "evidence", "checkpoint", dir, "--key", "venue.key")
	if code != 0 {
		w.Fatal(errs)
	}
	w.write("old.checkpoint", []byte(out))
}

func TestEvidenceThroughABucket(t *testing.T) {
	longtest.Slow(t)
	for _, flags := range []string{"", "--partitions 2 --key sym"} {
		w := signedWorkspace(t, flags)
		url := w.bucketURL("bucket")
		w.tierSays(1, "--evidence-key", "tier set s", url)
		w.run("tier set s"+withKey, url)
		w.run("tier upload s")
		w.run("retain s --before 2030-01-01T00:00:00Z --yes" + withKey)
		w.run("verify s" + againstOld)
		w.run("tier restore", url, "whole")
		w.run("verify whole/s" + againstOld)
		w.tierSays(1, "--evidence-key", "tier expire s --keep-days 1 --yes")
		w.run("tier expire s --keep-days 1 --yes" + withKey)
		w.tierSays(0, "expired in the bucket", "verify s"+againstOld)
		w.run("tier restore", url, "expired")
		w.tierSays(0, "expired in the bucket", "verify expired/s"+againstOld)
		w.run("tier set s --off" + withKey)
	}
}

func TestEvidenceWarnsOfAShortRestore(t *testing.T) {
	longtest.Slow(t)
	for _, flags := range []string{"", "--partitions 2 --key sym"} {
		w := signedWorkspace(t, flags)
		url := w.bucketURL("bucket")
		w.run("tier set s --tail-every 0"+withKey, url)
		w.run("tier upload s")
		if code, _, errs := command(t, "tier", "restore", url, "whole"); code != 0 || strings.Contains(errs, "signed") {
			t.Errorf("a complete restore: exit code %d: %s", code, errs)
		}
		w.feed("append s"+withKey, "7Z,a") // signed, but not sealed
		w.run("tier upload s")
		w.tierSays(0, "lacks the signed records", "tier restore", url, "short")
		w.run("evidence new-generation short/s --key venue.key --reason restored")
		w.feed("append short/s"+withKey, "8Z,a")
		w.run("verify short/s" + againstOld)
	}
}

func TestEvidenceOfANodeNeedsNoKey(t *testing.T) {
	longtest.Slow(t)
	for _, flags := range []string{"", "--partitions 2 --key sym"} {
		w := signedWorkspace(t, flags)
		w.check(os.Mkdir("node", 0o750))
		w.check(os.Rename("s", "node/s"))
		w.run("cluster create node --node 127.0.0.1:0" + withKey)
		if _, _, errs := command(t, "tier", "set", "node/s", w.bucketURL("bucket")); strings.Contains(errs, "evidence-key") {
			t.Errorf("the leader signs, but the command asks for a key: %s", errs)
		}
	}
}

func TestEvidenceOfABackupThatRetentionOvertook(t *testing.T) {
	longtest.Slow(t)
	for _, tiered := range []bool{false, true} {
		w := signedWorkspace(t, "")
		w.feed("append s", "7Z,a") // no checkpoint ends here
		w.run("backup s copy")
		w.feed("append s", "8Z,a", "9Z,a", "9Z,b")
		if tiered {
			w.run("tier set s"+withKey, w.bucketURL("bucket"))
			w.run("tier upload s")
		}
		w.run("retain s --before-seq 9 --yes" + withKey)
		w.run("backup s copy")
		w.tierSays(0, "8 records verified", "verify copy --skip-tiered"+againstOld)
		if tiered {
			w.tierSays(0, "10 records verified", "verify copy"+againstOld)
			w.run("tier expire s --keep-days 1 --yes" + withKey)
			w.run("backup s copy")
		}
		w.tierSays(0, "8 records verified", "verify copy"+againstOld)
	}
}

// Records that were tiered before they were signed have no tier entry, but the others need one.
func TestEvidenceOfAStreamThatWasTieredBefore(t *testing.T) {
	w := newWorkspace(t)
	w.run("evidence keygen venue")
	w.run("create s --field sym:u32 --capacity 2")
	w.feed(byAppend, "1Z,A", "2Z,B", "3Z,C", "4Z,D", "5Z,E")
	w.run("tier set s", w.bucketURL("bucket"))
	w.run("tier upload s")
	w.run("retain s --before-seq 2 --yes")
	w.run("evidence init s --key venue.key")
	w.saveCheckpoint("s")
	w.tierSays(0, "5 records verified", "verify s"+againstOld)
	w.tierSays(0, "3 records verified", "verify s --skip-tiered"+againstOld)

	drops, err := metafile.DecodeDrops("", w.read("s/drops.json"))
	w.check(err)
	forged, err := drops.Add(metafile.Drop{From: 2, To: 4, Reason: metafile.ReasonTiered}).Encode()
	w.check(err)
	w.write("s/drops.json", forged)
	w.check(os.Remove("s/00000000000000000002.seg"))
	w.exits(3, "records 2 to 3 are missing and listed as tiered", "verify s --skip-tiered"+againstOld)
}

func TestEvidenceRecordsARepair(t *testing.T) {
	w := signedWorkspace(t, "")
	w.run("backup s copy")
	w.check(os.RemoveAll("s/evidence"))
	w.tierSays(3, "new-generation", "repair s --apply")
	w.run("repair s --apply --from copy")
	w.feed("import s"+importTexts+withKey, "7Z,a", "8Z,a", "9Z,a")
	w.feed("import s"+importTexts+withKey, "7Z,b", "8Z,b", "9Z,b")
	w.run("seal s" + withKey)
	w.run("backup s sealed") // unlike s, it has no journal that may still hold the first segment
	w.check(errors.Join(os.RemoveAll("s"), os.Rename("sealed", "s"), os.Remove("s/"+segment.Name(0))))
	w.refuses("repair s"+withKey, "--apply")
	w.tierSays(0, "as tampering", "repair s --apply")
	w.tierSays(3, "does not say why", "verify s"+againstOld)
	w.tierSays(0, "[0, 3) as lost", "repair s --apply"+withKey)
	w.run("verify s" + againstOld)
}

func TestEvidenceOfAMigration(t *testing.T) {
	longtest.Slow(t)
	for _, c := range []struct{ from, to string }{
		{"", "--capacity 4"}, {"--partitions 2 --key sym", "--capacity 4"}, {"--partitions 2 --key sym", "--partitions 3"},
	} {
		w := signedWorkspace(t, c.from)
		_, err := partition.Spread(t.Context(), "s", "x", partition.SpreadOptions{Partitions: 2, Key: "sym"})
		if !errors.Is(err, migrate.ErrEvidence) {
			t.Errorf("a library call: %v", err)
		}
		w.tierSays(0, "has none", "migrate s new "+c.to)
		w.tierSays(0, "cites", "migrate s new "+c.to+withKey)
		old, err := evidence.ParseCheckpoints(w.read("old.checkpoint"))
		w.check(err)
		for _, checkpoint := range old {
			w.tierSays(0, fmt.Sprintf("%x", checkpoint.Stream), "evidence log new --format json")
		}
		w.saveCheckpoint("new")
		w.run("verify new" + againstOld)
		w.run("restore new copy")
		w.tierSays(1, "has tamper evidence", "migrate s copy/new "+c.to)
	}
}

func TestEvidenceOfAGrowingSet(t *testing.T) {
	w := signedWorkspace(t, "--partitions 2 --key sym")
	if err := partition.GrowWith("s", 3, partition.GrowOptions{}); !errors.Is(err, stream.ErrNoSigner) {
		t.Errorf("without a key: %v", err)
	}
	w.run("alter s --partitions 3" + withKey)
	w.run("backup s copy")
	for _, dir := range []string{"s", "copy"} {
		w.run("verify " + dir + " --pubkey venue.pub")
		if log := w.run("evidence log " + dir + " --format json"); strings.Count(log, `count\":3`) != 3 {
			t.Errorf("not every partition has the new count: %s", log)
		}
	}
}

func TestEvidenceLetsAHalfChangedSetTakeAppends(t *testing.T) {
	w := signedWorkspace(t, "--partitions 2 --key sym")
	key, err := evidence.ParseKey(w.read("venue.key"))
	w.check(err)
	add := &schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I64}}}}
	_, err = stream.Alter("s/000", stream.Change{Schema: add},
		stream.OpenOptions{Evidence: evidence.Serve(evidence.Options{Keys: []evidence.Key{key}})})
	w.check(err)
	rows := []string{"7Z,a", "7Z,b", "7Z,c", "7Z,d"}
	w.feed("append s", rows...)
	w.feed("append s"+withKey, rows...)
	if h, err := partition.Versions("s"); err != nil || h.Len() != 2 {
		t.Errorf("a writer with the key did not complete the change: %v", err)
	}
	if n := strings.Count(w.run("dump s"), "2026-"); n != 14 {
		t.Errorf("%d records", n)
	}
	w.run("verify s" + againstOld)
}

func TestEvidenceSeesTheStringsOfAllPartitions(t *testing.T) {
	w := signedWorkspace(t, "--partitions 2 --key sym")
	for i, field := range []string{"sym", "venue"} { // copies that neither extends
		d, err := dictionarytest.Open(partition.Dir("s", i))
		w.check(err)
		_, err = d.Learn(partition.Dir("s", i), field, "only here")
		w.check(err)
	}
	w.saveCheckpoint("s")
	w.feed("append s --learn sym"+withKey, "7Z,only here", "8Z,new")
	for i := range 2 {
		d, err := dictionarytest.Open(partition.Dir("s", i))
		if w.check(err); d.Len("sym") != 8 || d.Len("venue") != 1 {
			t.Errorf("partition %d has %v", i, d.Texts())
		}
	}
	w.run("verify s" + againstOld)
}

func TestEvidenceOfImports(t *testing.T) {
	longtest.Slow(t)
	for _, flags := range []string{"", "--partitions 2 --key sym"} {
		w := signedWorkspace(t, "")
		w.run("create big --field sym:u32 " + flags + withKey)
		var many []string // enough for an indexed dictionary
		for i := range 1500 {
			many = append(many, fmt.Sprintf("1Z,%0100d", i))
		}
		for i, rows := range [][]string{{"1Z,a"}, {"2Z,refused", "never,b"}, many, {"3Z,b", "4Z,a"}} {
			if failure := w.tryFeed("import big"+importTexts+withKey, rows...); (failure != "") != (i == 1) {
				t.Fatalf("import %d: %q", i, failure)
			}
			if i > 0 {
				w.run("verify big" + againstOld)
			}
			w.saveCheckpoint("big")
		}
		if _, out, _ := command(t, "evidence", "log", "big"); strings.Contains(out, "refused") {
			t.Error("a string of the refused import was signed")
		}
	}
}

func TestEvidenceInALockedBucket(t *testing.T) {
	o := storetest.Server(t)
	w := signedWorkspace(t, "")
	anchor := " --anchor s3://locked/a?path-style&region=us-east-1&endpoint=" + o.Endpoint
	w.refuses("seal s"+withKey+anchor+"&bad=1", "takes only")
	w.tierSays(1, "Object Lock", "evidence checkpoint s --key venue.key"+anchor)
	storetest.LockByDefault(t, o, "locked")
	w.run("backup s copy")
	w.feed("append s"+withKey+anchor, "7Z,a")
	w.tierSays(3, "anchor", "evidence checkpoint copy --key venue.key"+anchor)
}
