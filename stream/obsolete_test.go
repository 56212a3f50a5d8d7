package stream

import (
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

func unlinksSegment(op sim.Op) bool {
	_, isSegment := segment.ParseName(filepath.Base(op.Path))
	return op.Kind == sim.OpRemove && isSegment
}

func TestSealerLeavesUnlinkingToTheBackground(t *testing.T) {
	d := sim.New()
	s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: stampSchema, Capacity: 4, Durability: Sealed,
		Retention: retention.Policy{KeepRecords: 4}}))
	var unlinks atomic.Int64
	d.SetHook(func(op sim.Op) error {
		if !unlinksSegment(op) {
			return nil
		}
		unlinks.Add(1)
		if strings.Contains(string(debug.Stack()), "sealSegments") {
			t.Errorf("the sealer unlinks %s", op.Path)
		}
		return nil
	})
	for range 10 {
		put(t, s, 4)
	}
	if err := s.Seal(); err != nil {
		t.Fatal(err)
	}
	quiet(t, s)
	if got := unlinks.Load(); got != 9 {
		t.Errorf("%d segments were unlinked, want 9", got)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestSealingGoesOnWhileRetainUnlinks(t *testing.T) {
	appendDuringUnlink(t, func(s *Stream) {
		if dropped, err := s.Retain(retention.Policy{KeepRecords: 4}, false); err != nil || len(dropped) != 1 {
			t.Errorf("dropped %v: %v", dropped, err)
		}
	})
}

func TestSealingGoesOnWhileSetRetentionUnlinks(t *testing.T) {
	appendDuringUnlink(t, func(s *Stream) {
		if err := s.SetRetention(retention.Policy{KeepRecords: 4}); err != nil {
			t.Error(err)
		}
	})
}

// appendDuringUnlink holds up the first unlink of drop, and needs appends to succeed meanwhile.
func appendDuringUnlink(t *testing.T, drop func(*Stream)) {
	d := sim.New()
	s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: stampSchema, Capacity: 4, Durability: Sealed,
		Retention: retention.Policy{KeepRecords: 1000}})) // the sealer looks at it after each segment
	defer s.Close()
	put(t, s, 8)
	quiet(t, s)
	begun, proceed, retained := make(chan struct{}), make(chan struct{}), make(chan struct{})
	var hasBegun atomic.Bool
	d.SetHook(func(op sim.Op) error {
		if unlinksSegment(op) && !hasBegun.Swap(true) {
			close(begun)
			<-proceed
		}
		return nil
	})
	go func() {
		defer close(retained)
		drop(s)
	}()
	await(t, begun, "the unlink")
	appended := make(chan struct{})
	go func() {
		defer close(appended)
		for range 20 { // more than the journals hold
			if _, _, err := s.Append(make([]byte, 4*s.Schema().Width())); err != nil {
				t.Error(err)
			}
		}
	}()
	func() {
		defer close(proceed)
		await(t, appended, "appends beside the unlink")
	}()
	await(t, retained, "the drop")
}
