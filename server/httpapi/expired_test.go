package httpapi

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func TestExpiredPrefixIsNoError(t *testing.T) {
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root := newRoot(t, 2*capacity+3)
	dir := filepath.Join(root, "trades")
	s, err := stream.Open(dir, stream.OpenOptions{Tier: tier.Attend(tier.Options{})})
	check(s, err)
	check(s.Alter(stream.Change{Tier: new(tier.Settings{URL: "file://" + filepath.ToSlash(t.TempDir())}.String())}))
	bucket, _, err := tier.OpenStream(dir, tier.Options{Sync: s.Sync})
	check(bucket, err)
	check(bucket.Upload(t.Context()))
	check(s.Retain(retention.Policy{BeforeSeq: capacity}, false))
	_, err = bucket.Expire(t.Context(), tier.ExpireOptions{Before: math.MaxInt64})
	check(nil, errors.Join(err, s.Close()))

	a := serveRoot(t, root, server.RegistryOptions{ReadOnly: true}, Options{Access: server.TokenAccess(token)})
	for _, route := range []string{"/records?limit=1&format=csv", "/query?format=jsonl"} {
		res := a.do(http.MethodGet, tradesPath+route, "")
		if gaps := res.Header.Get(headerGaps); res.StatusCode != http.StatusOK || gaps != fmt.Sprint("0-", capacity) {
			t.Errorf("%s: %s with gaps %q", route, res.Status, gaps)
		}
		a.refused(http.StatusGone, "dropped", http.MethodGet, tradesPath+route+"&from=0", "")
	}
}
