package evidence

// An anchor whose share is not mounted looks empty, and so does one whose checkpoints were collected. Neither
// can show that the stream was rolled back. Signing continues, with a warning unless the anchor is recognized.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"example.com/ledger/internal/format/evidencelog"
)

// anchorText names an anchor in a message, without the arguments of a command.
func anchorText(a Anchor) string {
	switch a := a.(type) {
	case DirAnchor:
		return string(a)
	case CommandAnchor:
		return a[0]
	case fmt.Stringer:
		return a.String()
	}
	return fmt.Sprintf("%T", a)
}

// warnIfBehind warns if an anchor, whose newest checkpoint is latest, cannot vouch for the stream. The caller has
// the turn.
func (l *Log) warnIfBehind(a Anchor, latest Checkpoint) {
	given := l.t.anchored
	if !latest.IsZero() && latest.Compare(given) >= 0 {
		return
	}
	_, restored, _ := evidencelog.CopyEnd(l.host.FS, l.dir) // confirm reports a mark that cannot be read
	dir, isDir := a.(DirAnchor)
	collected := latest.IsZero() && isDir && dir.marked()
	if !restored && (given.IsZero() || collected) {
		return
	}
	found := "no checkpoint of this stream"
	if !latest.IsZero() {
		found = "only older checkpoints than the last one that was anchored"
	}
	l.warn(fmt.Errorf("the anchor %s has %s; unless it is new or was emptied on purpose, check that it is mounted: "+
		"signing continues, and after a restore it may contradict earlier checkpoints", anchorText(a), found))
}

// warn reports a warning unless it repeats the last one.
func (l *Log) warn(err error) {
	text := err.Error()
	if old := l.warning.Swap(&text); old != nil && *old == text {
		return
	}
	if l.o.OnWarning != nil {
		l.o.OnWarning(l.named(err))
	} else {
		slog.Warn("evidence", "err", l.named(err))
	}
}

// watchAnchor looks at an anchor before it gets another checkpoint, since a share may come and go while the
// writer runs. A bucket has no share, and its checkpoints are locked.
func (l *Log) watchAnchor(ctx context.Context, a Anchor) error {
	given := l.published.Load()
	dir, isDir := a.(DirAnchor)
	_, isCommand := a.(CommandAnchor)
	if !isDir && !isCommand || isDir && given != nil && dir.has(*given) {
		return nil
	}
	latest, err := l.latestOf(ctx, a)
	if err != nil {
		return nil // Put reports whether the anchor works
	}
	return l.exclusively(ctx, func() error {
		if err := l.refresh(ctx); err != nil {
			return err
		}
		// A cluster's next leader may be ahead of this one, so there it takes a sign that the share has changed.
		suspect := l.host.Commit == nil || l.warning.Load() != nil || isDir && given != nil
		if suspect && !latest.IsZero() && latest != l.t.anchored {
			if err := l.compareAgain(ctx, latest); err != nil {
				return err
			}
		}
		l.warnIfBehind(a, latest)
		return nil
	})
}

// compareAgain stops the signing if the stream contradicts an anchor's checkpoint. The caller has the turn.
func (l *Log) compareAgain(ctx context.Context, c Checkpoint) error {
	snap, err := l.src.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	r := l.t.records(ctx, snap)
	defer r.close()
	err = compareAnchored(r, c)
	if errors.Is(err, ErrTampered) {
		l.confirmed = false
	}
	return err
}
