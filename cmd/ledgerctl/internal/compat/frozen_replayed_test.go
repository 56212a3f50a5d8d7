//go:build unix

package compat

import (
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/replay"
)

// frozenReplayed has directories of a service that was killed with 250 inputs and outputs. Retention has dropped the
// first 100 inputs, so only a snapshot accounts for them.
const frozenReplayed = "745f641c-replayed"

// Version 3 ran to input 200, version 4 to 250, and then version 3 again. The snapshots record that order, so the state
// of version 4 is abandoned, and nothing is guessed.
func TestFrozenOrderOfSnapshots(t *testing.T) {
	longtest.Slow(t)
	p := unpack(t, frozenReplayed)
	p.expectTable("snapshots list rolled-back/state",
		"version,input,status\n3,200,older\n4,250,abandoned\n3,250,current\n")
	p.runVersion("rolled-back", 4, 250, 250, 300)
	p.expectTotals("rolled-back", 300)
}

// After the same runs with a directory, the only snapshot at 250 has its order in its name.
func TestFrozenOrderOfSnapshotFiles(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenReplayed)
	p.expectTable("snapshots list in-files/snapshots", "version,input,status\n3,200,older\n3,250,current\n")
	p.runWith(replay.Options{Version: 4, Dir: filepath.Join(p.dir, "in-files/snapshots")}, "in-files", 250, 250, 300)
	p.expectTotals("in-files", 300)
}

// Each of the four runs was a takeover.
func TestFrozenTakeovers(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenReplayed)
	var takeover uint64
	options := replay.Options{Version: 3, Standby: true, OnStep: func(progress replay.Progress) error {
		takeover = progress.Takeover
		return nil
	}}
	p.runWith(options, "rolled-back", 250, 250, 260)
	if takeover <= 4 {
		t.Errorf("the next takeover has the number %d, want more than 4", takeover)
	}
}

// The snapshot at 250 was discarded.
func TestFrozenDiscardedSnapshot(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenReplayed)
	p.runVersion("discarded", 3, 200, 250, 300)
	p.expectTotals("discarded", 300)
}

// The input was migrated, and so has another ID than the snapshots name. Its lineages prove that they apply.
func TestFrozenSnapshotsOfAMigratedInput(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenReplayed)
	p.runVersion("migrated", 3, 250, 250, 300)
	p.expectTotals("migrated", 300)
}

// The bucket has 200 inputs. There were 250 when the manifest of the outputs was stored, and 251 for their tail.
func TestFrozenSourcesOfOutputs(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenReplayed)
	expectLoss := func(dir, lost string) {
		t.Helper()
		if text := p.warnings("tier restore file://$PWD/bucket " + dir); !strings.Contains(text, lost) {
			t.Errorf("the restore does not name the lost inputs %s:\n%s", lost, text)
		}
	}
	expectLoss("with-tail", "[200, 251)")
	p.expectTotals("with-tail", 250)
	for _, path := range p.glob("bucket/*/tail") {
		p.remove(strings.TrimPrefix(path, p.dir))
	}
	expectLoss("without-tail", "[200, 250)")
	p.expectTotals("without-tail", 200)
}
