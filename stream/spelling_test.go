package stream

import (
	"errors"
	"testing"

	"example.com/ledger/internal/testkit/volumetest"
)

func TestConsumerNamesThatDifferInCase(t *testing.T) {
	d, s := onSim(t, Commit, 16)
	defer func() { _ = s.Close() }()
	put(t, s, 5)
	folding := volumetest.IgnoreCase(d.FS())
	early := must[*Consumer](t)(openConsumerOn(folding, "/s", "RISK"))
	risk := must[*Consumer](t)(openConsumerOn(folding, "/s", "risk"))
	if err := risk.Commit(3); err != nil {
		t.Fatal(err)
	}
	_, openErr := openConsumerOn(folding, "/s", "Risk")
	for what, err := range map[string]error{"open": openErr, "commit": early.Commit(5), "remove": early.Remove()} {
		if !errors.Is(err, ErrConsumerName) {
			t.Errorf("%s: %v, want ErrConsumerName", what, err)
		}
	}
	if at := must[*Consumer](t)(openConsumerOn(folding, "/s", "risk")).Position(); at.Seq != 3 {
		t.Errorf("risk is at %d, want 3", at.Seq)
	}

	other := must[*Consumer](t)(openConsumerOn(d.FS(), "/s", "Risk"))
	if err := other.Commit(4); err != nil {
		t.Fatalf("where case counts: %v", err)
	}
	if _, err := backupOn(t.Context(), folding, "/s", "/copy", BackupOptions{}); !errors.Is(err, ErrConsumerName) {
		t.Errorf("a backup that cannot keep both: %v, want ErrConsumerName", err)
	}
}
