package cli

import (
	"os"
	"strings"
	"testing"

	"example.com/ledger/control"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

const trusting = " --against kept --pubkey venue.pub"

// exits requires an exit code, and a text on standard output or error.
func (w workspace) exits(want int, text, line string) {
	w.Helper()
	if code, out, errs := command(w.T, strings.Fields(line)...); code != want || !strings.Contains(out+errs, text) {
		w.Errorf("%s: exit code %d, want %d and %q:\n%s%s", line, code, want, text, out, errs)
	}
}

func (w workspace) save(path, line string) {
	w.Helper()
	code, out, errs := command(w.T, strings.Fields(line)...)
	if code != 0 {
		w.Fatalf("%s: exit code %d: %s", line, code, errs)
	}
	w.write(path, []byte(out))
}

// newSigned returns a workspace with the key venue, the stream s of five records, and their checkpoint kept.
func newSigned(t *testing.T, flags string) workspace {
	w := newWorkspace(t)
	w.run("evidence keygen venue")
	w.run("create s --field sym:u16 --capacity 2 --evidence-key venue.key " + flags)
	w.feed(byAppend, "1Z,A", "2Z,B", "3Z,C", "4Z,D", "5Z,E")
	w.save("kept", "evidence checkpoint s --key venue.key")
	return w
}

func TestEvidenceProofs(t *testing.T) {
	longtest.Slow(t)
	w := newSigned(t, "")
	w.save("proof", "evidence prove s 3")
	for _, format := range []string{"--format csv", "--format json", "--raw-values"} {
		if got, want := w.run("evidence check proof "+format+trusting), w.run("get s 3 "+format); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	w.run("evidence keygen other")
	w.exits(1, "never overwritten", "evidence keygen other")
	w.exits(3, "no valid signature", "evidence check proof --pubkey other.pub")
	w.exits(1, "private key", "evidence check proof --pubkey venue.key")
	w.exits(1, "malformed", "evidence check venue.pub --pubkey venue.pub")
	w.exits(0, "signed by venue", "evidence check kept --pubkey venue.pub")
	w.write("forged", []byte(strings.Replace(string(w.read("proof")), `"index": "3"`, `"index": "2"`, 1)))
	w.exits(3, "not the one", "evidence check forged --pubkey venue.pub")

	w.feed(byAppend, "6Z,F")
	w.exits(0, "1,5,1,6,", "evidence status s")
	w.exits(1, "evidence checkpoint", "evidence prove s 5")
	w.run("evidence rotate s --key venue.key --new-key other.key")
	w.exits(1, "retired", "evidence checkpoint s --key venue.key")
	w.save("proof", "evidence prove s 3")
	w.exits(1, "does not use", "evidence check proof --pubkey other.pub"+trusting)
	w.save("proof", "evidence prove s --since kept")
	w.exits(0, "extends", "evidence check proof --pubkey other.pub"+trusting)
	w.exits(0, "6 records verified", "verify s"+trusting)
}

func TestEvidenceProofWithoutItsString(t *testing.T) {
	w := newSigned(t, "")
	w.save("proof", "evidence prove s 1")
	p, err := evidence.ParseProof(w.read("proof"))
	w.check(err)
	p.Entries = p.Entries[:2]
	w.write("proof", p.Encode())
	w.exits(3, "lacks the string for code 2", "evidence check proof --pubkey venue.pub")

	firstSignature := strings.Join(strings.SplitAfter(p.Checkpoint.String(), "\n")[:6], "")
	p.Checkpoint, err = evidence.ParseCheckpoint([]byte(firstSignature))
	w.check(err)
	w.write("proof", p.Encode())
	w.exits(0, "numbers in sym may be codes", "evidence check proof --pubkey venue.pub --quiet")
	w.exits(3, "lacks the string for code 2", "evidence check proof"+trusting)

	w.wantPiped("ts,sym\n6,9\n", "append s --raw-values --evidence-key venue.key", "5,1")
	w.save("proof", "evidence prove s 5")
	w.exits(0, "(code 9)", "evidence check proof --pubkey venue.pub")
}

// One partition poses as the whole set, beside a file that makes its parent look like the set.
func TestVerifyOfASetThatLostPartitions(t *testing.T) {
	w := newSigned(t, "--partitions 2 --key sym")
	w.check(os.Rename("s/000", "s/fills"))
	w.exits(3, "missing or was replaced", "verify s/fills"+trusting)
}

func TestEvidenceFlagsTakeEffectOrAreRefused(t *testing.T) {
	longtest.Slow(t)
	w := newSigned(t, "")
	w.run("evidence keygen other")
	w.check(os.Mkdir("anchor", 0o700))
	w.exits(0, "not copied", "create plain --like s")
	w.exits(0, "signs nothing", "seal s")
	w.exits(1, "--evidence-key", "alter s --capacity 4")
	w.exits(1, "--evidence-key", "retain s --keep-records 3")
	w.exits(1, "does not list", "seal s --evidence-key other.key")
	w.exits(1, "not enabled", "evidence status plain")
	w.exits(3, "no tamper evidence", "verify plain --pubkey venue.pub")
	w.refuses("seal plain --evidence-key venue.key", "no tamper evidence")
	w.refuses("seal s --anchor anchor", "need --evidence-key")
	w.refuses("evidence init ledger://127.0.0.1:0/s --key venue.key", "never sent")
	w.refuses("evidence init s3://bucket/s --key venue.key", "unsupported URL")
	w.refuses("evidence checkpoint s --latest --key venue.key", "--latest")
	w.refuses("verify s --against kept", "--pubkey")
	w.refuses("serve . --check --read-only --evidence-key venue.key", "--read-only")
	w.refuses("serve . --check --evidence-interval 1s", "--evidence-key")
	w.refuses("create os --shape fill --durability os --evidence-key venue.key", "sync interval")
	w.write("conf", []byte("evidence-key = venue.key\nanchor = anchor\nevidence-interval = 1ms\n"))
	w.refuses("serve . --check --config conf", "interval")

	w.exits(0, "ever anchored", "evidence status s")
	t.Setenv("LEDGER_EVIDENCE_KEY", "venue.key")
	w.run("seal plain")
	w.run("retain s --keep-records 3 --anchor anchor")
	w.exits(0, "1,5,0,0,", "evidence status s")
	w.exits(0, "records [0, 2) were removed: delete at", "verify s"+trusting)
}

func TestVerifyFindsRollback(t *testing.T) {
	w := newSigned(t, "")
	w.check(os.CopyFS("old", os.DirFS("s")))
	w.feed(byAppend+" --evidence-key venue.key", "6Z,F")
	w.save("kept", "evidence checkpoint s --latest")
	w.exits(0, "ok", "verify old")
	w.exits(3, "old: tampered", "verify old"+trusting)
	w.exits(3, `"findings"`, "verify old --format json"+trusting)
	w.exits(3, `"from_seq": "5"`, "verify old --format json"+trusting)
	w.exits(3, `"to_seq": "6"`, "verify old --format json"+trusting)
}

func TestEvidenceOfSets(t *testing.T) {
	longtest.Slow(t)
	w := newSigned(t, "--partitions 2 --key sym")
	w.run("verify s" + trusting)
	w.run("verify s@1" + trusting)
	w.refuses("evidence prove s --since kept", "s@0")
	w.exits(1, "--evidence-key", "alter s --partitions 3")
	w.run("alter s --partitions 3 --evidence-key venue.key")
	w.exits(1, "no checkpoint of", "verify s"+trusting)
	w.save("kept", "evidence checkpoint s --latest")
	w.run("verify s" + trusting)

	for _, move := range [][2]string{{"s/000", "spare"}, {"s/001", "s/000"}, {"spare", "s/001"}} {
		w.check(os.Rename(move[0], move[1]))
	}
	w.exits(3, "was signed as partition", "verify s"+trusting)
	w.check(os.RemoveAll("s/002"))
	w.exits(3, "missing or was replaced", "verify s"+trusting)

	w.run("create half --like s/000 --capacity 2 --partitions 2 --key sym")
	w.run("evidence init half@0 --key venue.key")
	w.exits(0, "unlike others", "verify half")
	w.exits(3, "no tamper evidence", "verify half --pubkey venue.pub")
	w.run("evidence init half --key venue.key")
	w.run("verify half --pubkey venue.pub")
}

func TestEvidenceBesideRunningWriter(t *testing.T) {
	w := newWorkspace(t)
	w.run("evidence keygen venue")
	w.run("create s --field sym:u16 --capacity 8 --durability sealed")
	s, err := stream.Open("s", stream.OpenOptions{Control: control.Serve})
	w.check(err)
	if _, _, err := control.Writer(t.Context(), "s"); err != nil {
		w.check(s.Close())
		t.Skip(err)
	}
	w.exits(0, "has no key", "evidence init s --key venue.key")
	_, _, err = s.AppendWith(make([]byte, 3*s.Schema().Width()), stream.AppendOptions{})
	w.check(err)
	w.exits(0, "\n3\n", "evidence checkpoint s --key venue.key")
	w.exits(1, "restart it with --evidence-key", "alter s --capacity 4 --evidence-key venue.key")
	w.check(s.Close())

	key, err := evidence.ParseKey(w.read("venue.key"))
	w.check(err)
	s, err = stream.Open("s", stream.OpenOptions{Control: control.Serve,
		Evidence: evidence.Serve(evidence.Options{Keys: []evidence.Key{key}})})
	w.check(err)
	w.exits(0, "its own key", "alter s --capacity 4 --evidence-key venue.key")
	w.exits(0, "(control socket)", "evidence log s")
	w.check(s.Close())
}
