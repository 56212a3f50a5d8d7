package httpapi

import (
	"io"
	"net/http"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

func TestIdleFollowSendsSpaces(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, path := range []string{"/records?from=1", "/candles?every=1h"} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			a := newAPI(t, 1)
			a.h.followIdle = 10 * time.Millisecond
			res := a.do(http.MethodGet, tradesPath+path+"&follow=1&format=jsonl", "")
			defer time.AfterFunc(time.Minute, a.h.Close).Stop()
			if got, err := io.ReadAll(io.LimitReader(res.Body, 1)); string(got) != " " {
				t.Errorf("%s: got %q, %v", res.Status, got, err)
			}
		})
	}
}
