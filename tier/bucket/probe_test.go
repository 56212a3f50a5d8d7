package bucket_test

import (
	"net/http"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/tier/bucket"
)

func TestProbeSurvivesClosedConnections(t *testing.T) {
	var puts atomic.Int64
	o := storetest.Fake(t, func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut && puts.Add(1)%2 == 1 {
				panic(http.ErrAbortHandler)
			}
			h.ServeHTTP(w, r)
		})
	})
	b, err := bucket.Open("s3://ledger/venue", o)
	if err == nil {
		err = bucket.Probe(t.Context(), b)
	}
	if err != nil || puts.Load() != 4 {
		t.Errorf("%v after %d PUTs, want 4", err, puts.Load())
	}
}
