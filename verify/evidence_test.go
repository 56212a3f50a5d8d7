package verify_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/evidence"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// A signed stream is closed. Its backup has an older checkpoint.
type signed struct {
	t           *testing.T
	dir, backup string
	o           evidence.Options
	against     evidence.VerifyOptions // the newest checkpoint
}

func (x *signed) must(errs ...error) {
	x.t.Helper()
	if err := errors.Join(errs...); err != nil {
		x.t.Fatal(err)
	}
}

func newSigned(t *testing.T) *signed {
	x := &signed{t: t, dir: filepath.Join(t.TempDir(), "fills"), backup: filepath.Join(t.TempDir(), "backup")}
	private, public, err := evidence.GenerateKey("venue")
	x.must(err)
	key, err := evidence.ParseKey([]byte(private))
	x.must(err)
	x.o.Keys = []evidence.Key{key}
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64})
	x.must(err)
	s, err := stream.Create(x.dir, stream.Options{Schema: fields, Capacity: 8})
	x.must(err)
	for round := range 2 {
		_, _, err = s.Append(make([]byte, 8*fields.Width()))
		x.must(err, s.Seal())
		c, err := evidence.Enable(t.Context(), s, x.o)
		x.must(err)
		x.against = evidence.VerifyOptions{Against: []evidence.Checkpoint{c}, Keys: evidence.PublicKeys{public}}
		if round == 0 {
			_, err = stream.Backup(t.Context(), x.dir, x.backup)
			x.must(err)
		}
	}
	x.must(s.Close())
	return x
}

func (x *signed) log() *evidence.Log {
	r, err := stream.OpenReader(x.dir)
	x.must(err)
	x.t.Cleanup(func() { x.must(r.Close()) })
	l, err := evidence.Open(r, x.o)
	x.must(err)
	return l
}

func (x *signed) flip(offset int) {
	path := filepath.Join(x.dir, "evidence", "0001-000000.log")
	b, err := os.ReadFile(path)
	x.must(err)
	b[(offset+len(b))%len(b)] ^= 1
	x.must(os.WriteFile(path, b, 0o600))
}

func (x *signed) repair(from string) *verify.RepairReport {
	r, err := verify.Repair(x.t.Context(), x.dir, verify.RepairOptions{Apply: true, From: from})
	x.must(err)
	return r
}

func advisesNewGeneration(r *verify.RepairReport) bool {
	return !r.After.OK && slices.ContainsFunc(r.Actions, func(a verify.Action) bool {
		return a.Op == verify.OpLeave && strings.Contains(a.Detail, "new-generation")
	})
}

func TestEvidenceIsRepairedFromABackup(t *testing.T) {
	for name, damage := range map[string]func(*signed){
		"corrupt": func(x *signed) { x.flip(20) },
		"missing": func(x *signed) { x.must(os.RemoveAll(filepath.Join(x.dir, "evidence"))) },
	} {
		x := newSigned(t)
		intact := x.repair("").Before
		damage(x)
		r := x.repair("")
		if ps := r.Before.Problems; !intact.OK || len(ps) != 1 || ps[0].Kind != verify.KindEvidence ||
			!advisesNewGeneration(r) || name == "missing" && r.Before.Bytes >= intact.Bytes {
			t.Errorf("%s: %+v, %+v", name, r.Before, r.Actions)
		}
		if r := x.repair(x.backup); !r.After.OK {
			t.Errorf("%s: %+v", name, r.After)
		}
		got, err := x.log().Verify(t.Context(), x.against)
		if err != nil || name == "corrupt" && got.Checkpoint != x.against.Against[0] {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestEvidenceBeyondTheBackupNeedsANewGeneration(t *testing.T) {
	x := newSigned(t)
	x.flip(-40)
	if r := x.repair(x.backup); !advisesNewGeneration(r) {
		t.Errorf("%+v", r.Actions)
	}
	_, err := x.log().NewGeneration(t.Context(), evidence.Start{Reason: "corrupt"})
	x.must(err)
	if r := x.repair("").Before; !r.OK || len(r.Notes) != 1 {
		t.Errorf("%+v", r)
	}
}

func TestRebuiltSettingsKeepEvidence(t *testing.T) {
	x := newSigned(t)
	x.must(os.Remove(filepath.Join(x.dir, "stream.json")))
	if r := x.repair(""); !r.After.OK {
		t.Fatalf("%+v", r.After)
	}
	_, err := x.log().Verify(t.Context(), x.against)
	x.must(err)
}
