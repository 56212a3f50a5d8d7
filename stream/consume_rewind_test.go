package stream

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/sim"
)

func loseUnsynced(d *sim.Disk) *sim.Disk { return d.Cut(func(int) int { return 0 }) }

func TestIdleConsumerOutlastsReboots(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	for reboot := range 300 {
		put(t, s, 1)
		if err := s.Sync(); err != nil {
			t.Fatal(err)
		}
		if reboot == 2 {
			if err := must[*Consumer](t)(openConsumerOn(d.FS(), "/s", "idle")).Commit(3); err != nil {
				t.Fatal(err)
			}
		}
		d = loseUnsynced(d)
		closeStream(t, s)
		s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	}
	defer closeStream(t, s)
	if n := len(s.drops.Lineages); n != 256 {
		t.Errorf("%d lineages are remembered, want 256", n)
	}
	at := must[*Consumer](t)(openConsumerOn(d.FS(), "/s", "idle")).Position()
	if from, rewound := resumes(t, s.Resume, at); from != 3 || rewound != nil {
		t.Errorf("the consumer continues at %d with %v, want 3", from, rewound)
	}
}

// The writer has stored a lineage from 2 on, and has not shown it to readers yet.
func TestConsumerBesideARecovery(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	put(t, s, 6)
	closeStream(t, s)
	r := must[*Reader](t)(OpenReaderOn(d.FS(), "/s"))
	defer func() { _ = r.Close() }() // it was only read
	drops := metafile.Drops{ID: metafile.FormatID(s.id)}.Begin(metafile.Lineage{ID: 7, From: 2})
	if err := streamdir.WriteDrops(d.FS(), "/s", drops); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var got []string
	for b, err := range r.Consume(ctx, "risk", ConsumeOptions{Start: FromSeq(1)}) {
		if err != nil {
			got = append(got, err.Error())
			continue
		}
		got = append(got, fmt.Sprint(b.First(), b.End()))
		stop()
	}
	if want := "1 6, context canceled"; strings.Join(got, ", ") != want {
		t.Errorf("the loop got %q, want %q", got, want)
	}
}

func TestRewindNamesItsRemedy(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	put(t, s, 3)
	if err := s.Sync(); err != nil {
		t.Fatal(err)
	}
	put(t, s, 3)
	if err := must[*Consumer](t)(openConsumerOn(d.FS(), "/s", "risk")).Commit(6); err != nil {
		t.Fatal(err)
	}
	after := must[*Stream](t)(OpenOn(loseUnsynced(d).FS(), "/s", OpenOptions{}))
	defer closeStream(t, after)
	closeStream(t, s)
	for _, err := range after.Consume(t.Context(), "risk", ConsumeOptions{}) {
		if !errors.Is(err, ErrRewound) || !strings.HasSuffix(err.Error(), "consumers /s --name risk --position 3") {
			t.Errorf("got %v", err)
		}
		rewound, isBare := err.(*RewoundError) //nolint:errorlint // as programs may do
		if !isBare || rewound.From != 6 || rewound.To != 3 {
			t.Errorf("got %#v, want a *RewoundError from 6 to 3", err)
		}
		break
	}
}
