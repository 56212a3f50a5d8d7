package httpapi

import (
	"runtime"
	"strings"
	"testing"

	"example.com/ledger/server"
)

func TestLargeAnswersDoNotDependOnProcessors(t *testing.T) {
	const records = 40_000
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	want := map[string]string{}
	for _, processors := range []int{1, 16} {
		runtime.GOMAXPROCS(processors)
		a := serveRoot(t, newRoot(t, records), server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
		for _, path := range []string{
			"records?format=csv&columns=seq,px",
			"records?format=jsonl&reverse=true",
			"query?format=csv&by=seq&select=median(px),distinct(qty),sum(qty),min(ts)",
		} {
			got := a.get("/api/v1/streams/trades/" + path)
			if processors == 1 {
				want[path] = got
			}
			if lines := strings.Count(got, "\n"); got != want[path] || lines < records {
				t.Errorf("%s has %d lines on %d processors, or differs", path, lines, processors)
			}
		}
	}
}
