//go:build unix

package compat

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

// versionedTotals is totals with an encoding that names the version of the service.
type versionedTotals struct {
	totals
	version uint32
}

type encodedTotals struct {
	Version uint32
	Sums    map[string]int64
}

func (s *versionedTotals) MarshalBinary() ([]byte, error) {
	return json.Marshal(encodedTotals{s.version, s.sums})
}

func (s *versionedTotals) UnmarshalBinary(b []byte) error {
	var encoded encodedTotals
	if err := json.Unmarshal(b, &encoded); err != nil {
		return err
	}
	if encoded.Version != s.version {
		return fmt.Errorf("version %d was given a state of version %d", s.version, encoded.Version)
	}
	s.sums = encoded.Sums
	return nil
}

// In both directories, version 3 of a service ran to input 200 and version 4 to input 250. In rolled-back, version 3
// then ran again, so both versions have a snapshot at 250. Retention has dropped the first 100 inputs, so only a
// snapshot accounts for them.
func TestFrozenSnapshotsInAStream(t *testing.T) {
	cases := []struct {
		root     string
		version  uint32
		snapshot int
	}{{"upgraded", 4, 250}, {"upgraded", 3, 200}, {"rolled-back", 3, 250}, {"rolled-back", 4, 250}}
	for _, c := range longtest.Short(cases[:1], cases) {
		t.Run(fmt.Sprint(c.root, " in version ", c.version), func(t *testing.T) {
			p := unpack(t, "c68f28e3-snapshots")
			p.expect("dump --columns seq "+c.root+"/orders", lines("seq", 100, 250, strconv.Itoa))
			log := p.runVersion(c.root, c.version, c.snapshot, 250, 300)
			if guessed := strings.Contains(log, "guessing"); guessed != (c.root == "rolled-back" && c.version == 4) {
				t.Errorf("the first start logs %q", log)
			}
			if log := p.runVersion(c.root, c.version, 300, 300, 310); log != "" {
				t.Errorf("the second start logs %q", log)
			}
			p.expectTotals(c.root, 310)
			p.run(fmt.Sprintf("verify %s/orders %[1]s/totals %[1]s/state", c.root))
		})
	}
}

func TestFrozenSnapshotsAreListedReadAndDiscarded(t *testing.T) {
	p := unpack(t, "c68f28e3-snapshots")
	const older = "id,version,input,output,bytes,status\n5,3,200,200,48,older\n8,4,200,200,48,abandoned\n"
	p.expect("snapshots list rolled-back/state", older+"11,4,250,250,48,older\n14,3,250,250,48,guessed\n")
	p.expect("snapshots read rolled-back/state 14", `{"Version":3,"Sums":{"A0":84,"A1":166,"A2":249}}`)
	p.pipe("", "snapshots discard rolled-back/state 11", 2)
	p.run("snapshots discard rolled-back/state 11 --yes")
	p.expect("snapshots list rolled-back/state", older+"14,3,250,250,48,current\n")
	if log := p.runVersion("rolled-back", 4, 250, 250, 260); log != "" {
		t.Errorf("the start logs %q", log)
	}
}

// runVersion appends the orders [from, to), and requires that version of the service to start at the given snapshot.
// It returns the log.
func (p program) runVersion(root string, version uint32, snapshot, from, to int) string {
	return p.runWith(replay.Options{Version: version}, root, snapshot, from, to)
}

// runWith is runVersion with further options. Without a Dir, the snapshots are in the stream state.
func (p program) runWith(options replay.Options, root string, snapshot, from, to int) string {
	t, ctx, version := p.t, p.t.Context(), options.Version
	db, err := local.Open(filepath.Join(p.dir, root), local.Options{})
	check(t, err)
	defer func() { check(t, db.Close()) }()
	in, err := store.Ensure[order](ctx, db, "orders", store.Config{})
	check(t, err)
	out, err := store.Ensure[order](ctx, db, "totals", store.Config{})
	check(t, err)
	var orders []order
	for i := from; i < to; i++ {
		orders = append(orders, order{int64(i), fmt.Sprint("ORDER-", i), fmt.Sprint("A", i%3), int64(1 + i%3)})
	}
	_, err = in.Append(ctx, orders)
	check(t, err)

	var log strings.Builder
	options.Logger = slog.New(slog.NewTextHandler(&log, nil))
	if options.Dir == "" {
		options.Snapshots, err = replay.EnsureSnapshots(ctx, db, "state")
		check(t, err)
	}
	options.Convert = func(older uint32, b []byte) ([]byte, error) {
		state := versionedTotals{version: older}
		if err := state.UnmarshalBinary(b); err != nil {
			return nil, err
		}
		state.version = version
		return state.MarshalBinary()
	}
	state := &versionedTotals{totals{sums: map[string]int64{}}, version}
	check(t, replay.Run(ctx, in, out, state, options))
	if start := to - state.applied; start != snapshot {
		t.Errorf("the service started at input %d, want %d", start, snapshot)
	}
	return log.String()
}

// expectTotals compares the outputs of the service, which must end at end.
func (p program) expectTotals(root string, end int) {
	p.t.Helper()
	p.expect("dump --columns seq,id,account,qty "+root+"/totals", lines("seq,id,account,qty", 0, end,
		func(i int) string { return fmt.Sprintf("%d,ORDER-%d,A%d,%d", i, i, i%3, (1+i%3)*(1+i/3)) }))
}
