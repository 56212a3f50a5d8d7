package verify_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Beside a running writer, verify can see a segment that retention has recorded and not yet unlinked.
func TestSegmentThatIsBeingDroppedRaisesNoAlarm(t *testing.T) {
	dir, _ := commitCols.make(t)
	st := must(stream.Open(dir, stream.OpenOptions{}))
	chosen := must(st.Retain(keepRecords(1), true))
	path := filepath.Join(dir, segment.Name(chosen[0].First))
	content := must(os.ReadFile(path))
	must(st.Retain(keepRecords(1), false))
	check(st.Close())
	write(path, content)

	said := text(clean(t, dir))
	if !strings.Contains(said, "as dropped") || strings.Contains(said, "corrupt") {
		t.Errorf("verify says:\n%s", said)
	}
}
