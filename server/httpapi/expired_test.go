package httpapi

import (
	"errors"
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
	for route, code := range map[string]string{"/records?limit=1&format=csv": "dropped", "/query?": "incomplete"} {
		if res := a.do(http.MethodGet, tradesPath+route, ""); res.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", route, res.Status)
		}
		a.refused(http.StatusGone, code, http.MethodGet, tradesPath+route+"&from=0", "")
		a.refused(http.StatusGone, code, http.MethodGet, tradesPath+route+"&since=0ns", "")
	}
}
