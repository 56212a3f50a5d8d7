package verify_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/internal/testkit/journaltest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

func damageFile(t *testing.T, dir, pattern string, offset int) {
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	compacttest.Check(t, err)
	content, err := os.ReadFile(paths[0])
	compacttest.Check(t, err)
	if offset < 0 {
		compacttest.Check(t, os.Remove(paths[0]))
		return
	}
	content[offset] ^= 1
	compacttest.Check(t, os.WriteFile(paths[0], content, 0o600))
}

func TestRepairCompactedStream(t *testing.T) {
	const noBackup, sameBase, olderBase = 0, 1, 2
	for name, c := range map[string]struct {
		pattern string
		offset  int // -1 removes the file
		backup  int
		loses   bool
	}{
		"block":               {"*.base", 200, noBackup, true},
		"header":              {"*.base", 50, noBackup, true},
		"missing":             {"*.base", -1, noBackup, true},
		"block, backup":       {"*.base", 200, sameBase, false},
		"missing, backup":     {"*.base", -1, sameBase, false},
		"block, older backup": {"*.base", 200, olderBase, true},
		"drops":               {"drops.json", 20, noBackup, false},
		"no drops":            {"drops.json", -1, noBackup, false},
		"settings":            {"stream.json", -1, noBackup, false},
		"settings, backup":    {"stream.json", -1, sameBase, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir, o := compacttest.Create(t), verify.RepairOptions{Apply: true}
			var base stream.Base
			for _, step := range []int{olderBase, sameBase} {
				if base = compacttest.Churn(t, dir, 2000); c.backup == step {
					o.From = filepath.Join(t.TempDir(), "backup")
					_, err := stream.Backup(t.Context(), dir, o.From)
					compacttest.Check(t, err)
				}
			}
			want, err := compacttest.Records(t, dir)
			compacttest.Check(t, err)
			verifies := func(ok bool) *verify.Report {
				report, err := verify.Stream(t.Context(), dir)
				if compacttest.Check(t, err); report.OK != ok {
					t.Fatalf("problems: %v", report.Problems)
				}
				return report
			}
			if report := verifies(true); report.Records != uint64(len(want)) || len(report.Notes) > 0 {
				t.Errorf("%d records, want %d; notes: %v", report.Records, len(want), report.Notes)
			}
			if c.loses {
				journaltest.RemoveBelow(t, dir, uint64(base.Horizon))
			}
			damageFile(t, dir, c.pattern, c.offset)
			verifies(false)
			_, err = verify.Repair(t.Context(), dir, o)
			compacttest.Check(t, err)
			verifies(true)
			s, err := stream.Open(dir, stream.OpenOptions{})
			compacttest.Check(t, err)
			compacttest.Check(t, s.Close())
			got, err := compacttest.Records(t, dir)
			if c.loses && !errors.Is(err, stream.ErrDropped) || !c.loses && (err != nil || !slices.Equal(got, want)) {
				t.Fatalf("%d records of %d: %v", len(got), len(want), err)
			}
			if c.backup != olderBase && compacttest.Churn(t, dir, 600).Horizon < 4000 {
				t.Error("compaction does not continue")
			}
		})
	}
}

func TestInspectBase(t *testing.T) {
	dir := compacttest.Create(t)
	base := compacttest.Churn(t, dir, 6000)
	paths, err := filepath.Glob(filepath.Join(dir, "*.base"))
	compacttest.Check(t, err)
	for _, ok := range []bool{true, false} {
		m, err := verify.Inspect(paths[0])
		compacttest.Check(t, err)
		if index := m.Ranges[len(m.Ranges)-1]; m.OK() != ok || len(m.Ranges) != 4 || index.Offset+index.Length != base.Bytes {
			t.Errorf("%+v", m)
		}
		damageFile(t, dir, "*.base", 200)
	}
}

// Without stream.json and drops.json nothing has the settings. The format feature must remain, because an
// earlier release would read the stream without its base file.
func TestRepairWithoutCompactionSettings(t *testing.T) {
	dir := compacttest.Create(t)
	compacttest.Churn(t, dir, 2000)
	want, err := compacttest.Records(t, dir)
	compacttest.Check(t, err)
	damageFile(t, dir, metafile.StreamFile, -1)
	damageFile(t, dir, metafile.DropsFile, -1)
	_, err = verify.Repair(t.Context(), dir, verify.RepairOptions{Apply: true})
	compacttest.Check(t, err)
	settings, err := os.ReadFile(filepath.Join(dir, metafile.StreamFile))
	if compacttest.Check(t, err); !strings.Contains(string(settings), `"version": 5`) {
		t.Errorf("an earlier release accepts %s", settings)
	}
	s, err := stream.Open(dir, stream.OpenOptions{})
	compacttest.Check(t, err)
	if _, err := s.Compact(t.Context()); !errors.Is(err, stream.ErrNotCompacted) ||
		!strings.Contains(err.Error(), "repair") {
		t.Errorf("Compact: %v", err)
	}
	_, err = s.Alter(stream.Change{Schema: &schema.Change{Rename: []schema.Rename{{From: "qty", To: "size"}}}})
	compacttest.Check(t, errors.Join(err, s.Close()))
	if got, err := compacttest.Records(t, dir); err != nil || !slices.Equal(got, want) {
		t.Errorf("%d records of %d: %v", len(got), len(want), err)
	}
}
