package tier

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A HealReport is what Heal brought back.
type HealReport struct {
	Healed []stream.Range // records whose segments are on this disk again
	Aside  []string       // damaged files, in quarantine
	// Warning, if not empty, says why open readers must be restarted.
	Warning string
}

// Heal brings back segments of this disk that are damaged or missing, from the bucket. What
// retention dropped stays there. The stream must not be open for writing; its next Open takes
// the records back that drops.json names as lost. With dryRun it only looks. Errors:
// stream.ErrLocked, ErrNone, ErrForked, and ErrCorrupt if the bucket lacks what is needed.
func (t *Tier) Heal(ctx context.Context, dryRun bool) (HealReport, error) {
	var report HealReport
	err := t.heal(ctx, dryRun, &report)
	return report, t.failed("heal", err)
}

func (t *Tier) heal(ctx context.Context, dryRun bool, report *HealReport) error {
	writer, err := t.fsys.Lock(t.dir)
	if err != nil {
		return err
	}
	defer writer.Close()
	err = t.healLocked(ctx, dryRun, report)
	if dryRun || len(report.Healed) == 0 {
		return err
	}
	if untold := streamdir.NotifyReaders(t.fsys, t.dir); untold != nil {
		report.Warning = untold.Error()
	}
	return err
}

func (t *Tier) healLocked(ctx context.Context, dryRun bool, report *HealReport) error {
	root, err := t.refresh(ctx)
	var damaged error // of the bucket: it does not keep the other segments from being healed
	if lost, ok := errors.AsType[*lostRoot](err); ok && lost.last != nil {
		root, damaged, err = lost.last, err, nil
	}
	if err == nil && root == nil {
		err = ErrNone
	}
	if err != nil {
		return err
	}
	local, err := t.readStored()
	if err != nil {
		return err
	}
	limit, err := t.healLimit()
	if err != nil {
		return err
	}
	versions, err := t.Versions()
	if err != nil {
		return err
	}
	gone, lost := streamdir.Dropped(local.drops), streamdir.Lost(local.drops)
	v := &view{store: t.store, root: root}
	for seq := root.first(); ; {
		e, ok, err := v.at(ctx, seq)
		if err != nil || !ok || e.end() > limit {
			return errors.Join(damaged, err)
		}
		seq = e.end()
		if gone.Has(e.First) && !lost.Has(e.First) {
			continue // dropped on purpose
		}
		bad, err := t.damaged(ctx, v, e)
		if err != nil {
			return err
		}
		if !bad {
			continue
		}
		if err := t.checkVersion(versions, e); err != nil {
			return errors.Join(damaged, err)
		}
		if !dryRun {
			if err := t.bringBack(ctx, e, report); damage(err) {
				damaged = errors.Join(damaged, err)
				continue
			} else if err != nil {
				return err
			}
		}
		report.Healed = append(report.Healed, stream.Range{From: stream.Seq(e.First), To: stream.Seq(e.end())})
	}
}

// healLimit returns the end of the records that may be brought back. A replica gets later ones from its log,
// together with their dictionary and producers.
func (t *Tier) healLimit() (uint64, error) {
	if !t.replicated() {
		return math.MaxUint64, nil
	}
	r, err := stream.OpenReader(t.dir)
	if err != nil {
		return 0, err
	}
	return uint64(r.Cursors().Durable), r.Close()
}

// damaged reports whether the file of an entry isn't there, or isn't valid.
func (t *Tier) damaged(ctx context.Context, v *view, e manifestEntry) (bool, error) {
	f, err := t.openLocal(e.First)
	if err == nil {
		defer f.Evict()
		err = f.Check(ctx)
	}
	switch {
	case err == nil:
		return false, t.compareLocal(ctx, v, f.Header())
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, ErrCorrupt), errors.Is(err, disk.ErrFault):
		return true, nil
	}
	return false, err
}

// bringBack sets a damaged file aside and puts the one of the bucket in its place. It gets its
// name when it has been checked.
func (t *Tier) bringBack(ctx context.Context, e manifestEntry, report *HealReport) error {
	name := segment.Name(e.First)
	path := filepath.Join(t.dir, name)
	if b, err := streamdir.Read(t.fsys, path, e.Size+readPiece); err == nil {
		to, err := streamdir.CopyAside(t.fsys, t.dir, name, b)
		if err != nil {
			return err
		}
		report.Aside = append(report.Aside, to)
	} else if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrCorrupt) {
		return err
	}
	_, err := t.store.download(ctx, t.fsys, e, path)
	return err
}
