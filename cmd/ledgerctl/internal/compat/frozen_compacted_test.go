//go:build unix

package compat

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
)

const frozenCompacted = "900e1bc-compacted"

// expectCompacted checks a stream of end records. The keys repeat after 12 records, and a record is
// a tombstone if its size is 9. The tombstones below the horizon have expired.
func (p program) expectCompacted(location string, horizon, end int) {
	p.t.Helper()
	var want strings.Builder
	want.WriteString("seq,size,fee\n")
	for i := range end {
		if size := 1 + i%9; i >= horizon || i+12 >= horizon && size != 9 {
			fmt.Fprintf(&want, "%d,%d,7\n", i, size)
		}
	}
	p.expect("dump --columns seq,size,fee "+location, want.String())
	p.run("verify " + location)
}

func TestFrozenCompactedStream(t *testing.T) {
	longtest.SlowSequential(t)
	alsoOfRelease(t, frozenCompacted, checkCompactedStream)
}

func checkCompactedStream(t *testing.T, p program) {
	p.expectCompacted("state", 500, stored)
	p.run("backup state copy")
	p.expectCompacted("copy", 500, stored)
	p.run("seal state")
	p.run("compact state")
	p.run("compact state")
	p.expectCompacted("state", 628, stored)
}

func TestFrozenCompactedNode(t *testing.T) { alsoOfRelease(t, frozenCompacted, checkCompactedNode) }

func checkCompactedNode(t *testing.T, p program) {
	p.expectCompacted("node/state", 500, stored)
	n, err := cluster.Open(filepath.Join(p.dir, "node"), cluster.Options{Listen: "127.0.0.1:0"})
	check(t, err)
	_, err = n.Lead(t.Context())
	check(t, err)
	_, _, err = n.Append(t.Context(), "state", encode(t, stored, 760))
	check(t, err)
	for range 2 {
		_, err = n.Compact(t.Context(), "state")
		check(t, err)
	}
	check(t, n.Close())
	p.expectCompacted("node/state", 628, 760)
}
