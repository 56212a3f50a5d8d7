//go:build !portable

package stream

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
)

func TestTruncatedFilePoisonsOnlyItsWriter(t *testing.T) {
	longtest.NotEmulated(t, longtest.TruncatesMapping)
	if eager {
		t.Skip("race builds run atomic operations in C, where Go cannot recover from the fault of a truncated page")
	}
	for _, name := range []string{metafile.CursorFile, journal.Name(0)} {
		for _, o := range []AppendOptions{{}, {Async: true}, {Producer: ProducerID{1}, Number: 1}} {
			s := onRealDisk(t, Os, 1000)
			appendSmall(t, s, 1)
			if s.pageMoves {
				t.Skip("this file system moves blocks, so every store has its own guard")
			}
			succeeds(t, os.Truncate(filepath.Join(s.dir, name), 0))
			_, _, err := s.AppendWith(recs(s.Schema(), 1, 1), o)
			if !errors.Is(err, ErrPoisoned) || !strings.Contains(err.Error(), name) {
				t.Errorf("%s, %+v: %v", name, o, err)
			}
			if err := s.Close(); !errors.Is(err, ErrPoisoned) {
				t.Errorf("%s, %+v: Close: %v", name, o, err)
			}
		}
	}
}
