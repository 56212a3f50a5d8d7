package verify_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/schematest/evolved"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

func expectProblems(t *testing.T, dir string, want bool) {
	t.Helper()
	report, err := verify.Stream(t.Context(), dir)
	evolved.Must(t, err)
	if (len(report.Problems) > 0) != want {
		t.Fatalf("problems: %+v", report.Problems)
	}
}

func repairFrom(t *testing.T, dir, backup string) []verify.Action {
	t.Helper()
	report, err := verify.Repair(t.Context(), dir, verify.RepairOptions{Apply: true, From: backup})
	evolved.Must(t, err)
	return report.Actions
}

func flipByte(t *testing.T, path string, at int) {
	t.Helper()
	b, err := os.ReadFile(path)
	evolved.Must(t, err)
	b[at] ^= 1
	evolved.Must(t, os.WriteFile(path, b, 0o600))
}

func TestRepairSegmentsOfEveryVersion(t *testing.T) {
	for seed := range uint64(3) {
		dir := filepath.Join(t.TempDir(), "s")
		m := evolved.Create(t, dir, seed)
		expectProblems(t, dir, false)
		_, err := stream.Backup(t.Context(), dir, dir+"-copy")
		evolved.Must(t, err)
		expectProblems(t, dir+"-copy", false)
		for first := uint64(0); first < 100; first += 25 {
			flipByte(t, filepath.Join(dir, segment.Name(first)), 56)    // the tag, which the file itself restores
			flipByte(t, filepath.Join(dir, segment.Name(first+10)), 72) // a value, which the backup restores
		}
		expectProblems(t, dir, true)
		repairFrom(t, dir, "")
		if lost := evolved.Check(t, dir, m); lost < 30 || lost > 40 { // a journal may have the newest segment
			t.Fatalf("%d records are lost", lost)
		}
		repairFrom(t, dir, dir+"-copy")
		expectProblems(t, dir, false)
		if lost := evolved.Check(t, dir, m); lost != 0 {
			t.Fatalf("%d records are lost", lost)
		}
	}
}

func TestRepairOfLostVersions(t *testing.T) {
	for seed := range uint64(3) {
		dir := filepath.Join(t.TempDir(), "s")
		m := evolved.Create(t, dir, seed)
		_, err := stream.Backup(t.Context(), dir, dir+"-copy")
		evolved.Must(t, err)

		for _, dir := range []string{dir, dir + "-copy"} {
			flipByte(t, filepath.Join(dir, "schemas.json"), 100)
			expectProblems(t, dir, true)
			repairFrom(t, dir, "")
			evolved.Must(t, os.Remove(filepath.Join(dir, "stream.json")))
			repairFrom(t, dir, "")
			expectProblems(t, dir, false)
			evolved.Check(t, dir, m)
		}

		evolved.Must(t, os.Remove(filepath.Join(dir, "stream.json")))
		evolved.Must(t, os.Remove(filepath.Join(dir, "schemas.json")))
		actions := repairFrom(t, dir, "")
		if len(actions) != 1 || actions[0].Op != verify.OpLeave || !strings.Contains(actions[0].Detail, "defaults") {
			t.Fatalf("without any history: %v", actions)
		}
		actions = repairFrom(t, dir, dir+"-copy")
		if slices.ContainsFunc(actions, func(a verify.Action) bool { return a.Op != verify.OpRebuild }) ||
			evolved.Check(t, dir, m) != 0 {
			t.Fatalf("from the backup: %v", actions)
		}
	}
}

func TestRepairOfAnOutdatedStreamFile(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	evolved.Create(t, dir, 1)
	path := filepath.Join(dir, "stream.json")
	old, err := os.ReadFile(path)
	evolved.Must(t, err)
	s, err := stream.Open(dir, stream.OpenOptions{})
	evolved.Must(t, err)
	late := schema.NewField{Field: schema.Field{Name: "late", Kind: schema.U8}, Default: 9}
	info, err := s.Alter(stream.Change{Schema: &schema.Change{Add: []schema.NewField{late}}})
	evolved.Must(t, err)
	view, err := s.WithSchema(info.Schema)
	evolved.Must(t, err)
	_, _, err = view.Append(make([]byte, 13*info.Schema.Width()))
	evolved.Must(t, err)
	evolved.Must(t, s.Close())

	evolved.Must(t, os.WriteFile(path, old, 0o600))
	expectProblems(t, dir, true)
	if actions := repairFrom(t, dir, ""); len(actions) != 1 || actions[0].File != "stream.json" {
		t.Fatalf("actions: %v", actions)
	}
	expectProblems(t, dir, false)
	now, err := stream.ReadInfo(dir)
	evolved.Must(t, err)
	if !now.Schema.Equal(info.Schema) {
		t.Fatalf("the schema is %v, want %v", now.Schema, info.Schema)
	}
}
