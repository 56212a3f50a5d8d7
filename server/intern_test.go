package server

import (
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// TestInternBeyondOneRequest uses strings that JSON makes six times as long.
func TestInternBeyondOneRequest(t *testing.T) {
	longtest.Sequential(t)
	texts := make([]string, 11_500) // 17 MiB
	for i := range texts {
		texts[i] = fmt.Sprint(strings.Repeat("<", 250), i)
	}
	atEachSite(t, func(t *testing.T, s *site) {
		ctx := bounded(t)
		a, err := s.dial("ops").Store().Open(ctx, "a", store.OpenOptions{Write: true})
		check(t, err)
		if s.node != nil {
			_, err = a.Intern(ctx, "sym", texts...)
		} else {
			_, err = a.Intern(ctx, "sym", append(texts[:6000:6000], "\n")...)
		}
		wantError(t, "a full cluster or a bad string", err, stream.ErrOption)
		d, err := a.Dictionary(ctx)
		if check(t, err); d.Len("sym") != 0 {
			t.Fatalf("the refusal left %d strings", d.Len("sym"))
		}
		if s.node == nil {
			codes, err := a.Intern(ctx, "sym", texts[:6000]...)
			if check(t, err); len(codes) != 6000 || codes[5999] != 6000 {
				t.Errorf("%d codes, the last is %d", len(codes), codes[len(codes)-1])
			}
		}
	})
}
