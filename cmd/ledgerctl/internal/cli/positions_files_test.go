package cli

import (
	"testing"

	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// In a set and at a server, each imported file is a producer.
func TestForgottenFileEndsAreNamed(t *testing.T) {
	newWorkspace(t).run("create s --shape execution --capacity 8192 --durability os")
	const rows = "ts,kind,account,sym,side,px,qty\n2026-10-13T00:00:00Z,execute,1,1,buy,5,1\n" +
		"2026-10-13T00:00:00Z,execute,1,1,buy,6,1\n2026-10-12T00:00:00Z,execute,1,1,buy,7,1\n"
	workspace{t}.wantPiped(rows, "append s --defaults", "")
	for _, files := range []int{2, producer.ProducersMax + 1} {
		s, err := stream.Open("s", stream.OpenOptions{})
		if err != nil {
			t.Fatal(err)
		}
		record := make([]byte, s.Schema().Width())
		for i := range files {
			if _, _, err := s.AppendOnce(stream.ProducerID{byte(files), byte(i), byte(i >> 8)}, 1, record); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if files > 2 {
			isMisuse(t, "positions s", "forgotten")
			succeeds(t, "positions s --order seq")
		} else {
			succeeds(t, "positions s")
		}
	}
}
