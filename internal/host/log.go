package host

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// A log is one partition or plain stream of a Driver. It implements store.Log.
type log struct {
	store.Extension
	d     *Driver
	index int
}

// with calls f while the partition is lent, and a second time if its holder had just closed it.
func with[T any](ctx context.Context, l log, need Need, f func(Part) (T, error)) (T, error) {
	result, err := lend(ctx, l, need, f)
	if err != nil && errors.Is(err, stream.ErrClosed) {
		return lend(ctx, l, need, f)
	}
	return result, err
}

func lend[T any](ctx context.Context, l log, need Need, f func(Part) (T, error)) (result T, err error) {
	p, err := l.d.Acquire(ctx, l.index, l.d.schema, need)
	if err != nil {
		return result, err
	}
	defer func() {
		if refused := p.Release(); refused != nil {
			result, err = *new(T), refused
		}
	}()
	return f(p)
}

// read is with for a function that needs only the view.
func read[T any](ctx context.Context, l log, f func(View) (T, error)) (T, error) {
	return with(ctx, l, NeedRead, func(p Part) (none T, _ error) {
		v, err := p.View(ctx)
		if err != nil {
			return none, err
		}
		return f(v)
	})
}

// maintain is with for a function that changes segments or settings.
func maintain[T any](ctx context.Context, l log, need Need, f func(Maintainer) (T, error)) (T, error) {
	return with(ctx, l, need, func(p Part) (result T, _ error) {
		err := p.Maintain(ctx, func(m Maintainer) (err error) {
			result, err = f(m)
			return err
		})
		return result, err
	})
}

func (l log) ID() [16]byte { return l.d.ID(l.index) }

func (l log) Source() report.Source { return l.d.Limit(Source{d: l.d, only: l.index}) }

// replicatedBytesMax is cluster.BatchBytesMax, from a package that this one must not link.
const replicatedBytesMax = 24 << 20

// BatchMax implements store.Log. A directory limits only the records, and a cluster also their bytes.
func (l log) BatchMax() int {
	settings := l.d.Settings(l.index)
	records := 2 * settings.Capacity
	if settings.Durability == stream.Replicated {
		return min(records, replicatedBytesMax/l.d.schema.Width())
	}
	return records
}

// MaxAge returns the age limit on the times that callers supply, or 0.
func (l log) MaxAge() time.Duration {
	if settings := l.d.Settings(l.index); !settings.AppendTime {
		return settings.Retention.MaxAge
	}
	return 0
}

// Durability returns that of the partition.
func (l log) Durability() stream.Durability { return l.d.Settings(l.index).Durability }

func (l log) Consumer(name string) store.Consumer { return l.d.Consumer(l.index, l.d.schema, name) }

func (l log) Append(ctx context.Context, rows codeguard.Rows, o stream.AppendOptions) (store.Appended, error) {
	if d, embedded := l.d.Holder.(*held); embedded && o.Number == 0 {
		return d.append(ctx, l.index, l.d.schema, rows.Bytes, &o)
	}
	return with(ctx, l, NeedAppend, func(p Part) (store.Appended, error) {
		if err := l.d.CheckCodes(rows.Guard); err != nil {
			return store.Appended{}, err
		}
		return p.Writer().Append(ctx, rows.Bytes, o)
	})
}

func (l log) Sync(ctx context.Context) error {
	_, err := with(ctx, l, NeedAppend, func(p Part) (any, error) { return nil, p.Writer().Sync() })
	return err
}

func (l log) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	batch, err := l.NewestBatch(ctx, id)
	return batch.Newest, err
}

func (l log) NewestBatch(ctx context.Context, id stream.ProducerID) (stream.ProducerInfo, error) {
	return with(ctx, l, NeedAppend, func(p Part) (stream.ProducerInfo, error) {
		return p.Writer().NewestBatch(ctx, id)
	})
}

func (l log) Describe(ctx context.Context) (store.Description, error) {
	return with(ctx, l, NeedRead, func(p Part) (store.Description, error) {
		v, err := p.View(ctx)
		if err != nil {
			return store.Description{}, err
		}
		d, err := Describe(ctx, v)
		p.Complete(ctx, &d)
		return d, err
	})
}

func (l log) Segments(ctx context.Context) ([]stream.SegmentInfo, error) {
	return read(ctx, l, Segments)
}

func (l log) Imports(ctx context.Context) ([]byte, error) {
	return with(ctx, l, NeedImports, func(p Part) ([]byte, error) {
		dir, err := p.Dir()
		if err != nil {
			return nil, err
		}
		return readImports(dir)
	})
}

func (l log) Verify(ctx context.Context, progress func(done, total int64)) (*verify.Report, error) {
	return with(ctx, l, NeedVerify, func(p Part) (*verify.Report, error) {
		dir, err := p.Dir()
		if err != nil {
			return nil, err
		}
		ctx := ctx
		if served, ok := p.(interface {
			Background(context.Context) context.Context
		}); ok {
			ctx = served.Background(ctx)
		}
		r, err := Carrier{Remote: l.d.tiering.Remote}.VerifyDir(ctx, dir, progress)
		if err == nil {
			r.Dir = p.Name()
		}
		return r, err
	})
}

func (l log) Seal(ctx context.Context) (from, to stream.Seq, err error) {
	_, err = maintain(ctx, l, NeedManage, func(m Maintainer) (_ any, err error) {
		from, to, err = m.Seal()
		return nil, err
	})
	return from, to, err
}

// Retain makes a dry run without the writer if that would take a lock or a role.
func (l log) Retain(ctx context.Context, p retention.Policy, dryRun bool) ([]retention.Dropped, error) {
	if !l.d.Maintains() {
		need := NeedRetain
		if dryRun {
			need = NeedRead
		}
		dir, err := with(ctx, l, need, Part.Dir)
		if err != nil {
			return nil, err
		}
		if backup.IsCopy(disk.OS(), dir) && !dropsNeedCarrier(l.d.Settings(l.index)) {
			return l.pruneBackup(ctx, dir, p, dryRun)
		}
	}
	if !dryRun || l.d.Maintains() {
		retain := func(m Maintainer) ([]retention.Dropped, error) { return m.Retain(p, dryRun) }
		return maintain(ctx, l, NeedRetain, retain)
	}
	return read(ctx, l, func(v View) ([]retention.Dropped, error) {
		plan, err := PlanRetention(v, p, time.Now())
		if err != nil || len(plan) == 0 || v.Info().Tier == "" {
			return plan, err
		}
		return l.d.tiering.Confirm(ctx, v.Info().Dir, plan) // as the writer's dry run does
	})
}

// pruneBackup drops segments without a writer, after which the copy would no longer be a backup.
func (l log) pruneBackup(ctx context.Context, dir string, p retention.Policy,
	dryRun bool) ([]retention.Dropped, error) {
	if !dryRun {
		note := func(string) {} // a server's client is not told that it waits
		if h, ok := l.d.Holder.(*held); ok {
			note = h.backend.Warn
		}
		end, err := backup.BeginPruning(ctx, dir, note)
		if err != nil {
			return nil, err
		}
		defer end()
	}
	return backup.Prune(disk.OS(), dir, dryRun, func() ([]retention.Dropped, error) {
		return read(ctx, l, func(v View) ([]retention.Dropped, error) {
			if err := errors.Join(p.Validate(), v.Info().Compaction.CheckSettings(p, "")); err != nil {
				return nil, err
			}
			return PlanRetention(v, p, time.Now())
		})
	})
}

func (l log) Compact(ctx context.Context) (stream.CompactReport, error) {
	return maintain(ctx, l, NeedManage, func(m Maintainer) (stream.CompactReport, error) { return m.Compact(ctx) })
}

func (l log) Alter(ctx context.Context, c stream.Change) (store.Config, error) {
	if err := l.d.CheckChange(l.index, c); err != nil {
		return store.Config{}, err
	}
	return l.alter(ctx, c)
}

func (l log) alter(ctx context.Context, c stream.Change) (store.Config, error) {
	info, err := maintain(ctx, l, NeedManage, func(m Maintainer) (stream.Info, error) {
		if err := l.beginState(m, c); err != nil {
			return stream.Info{}, err
		}
		return m.Alter(c)
	})
	return store.ConfigOf(info), err
}

// beginState stores the firstState before a valid change that sets a policy.
func (l log) beginState(m Maintainer, c stream.Change) error {
	if c.Retention == nil || c.Retention.IsZero() || c.NoState {
		return nil
	}
	next, err := l.d.Settings(l.index).With(c)
	if err != nil || next.Tier != "" { // the change reports the error, and with a bucket the policy ends no record
		return nil
	}
	content, err := firstState(next)
	if content == nil {
		return err
	}
	return m.Keep(content)
}

// Evidence implements evidencecall.Runner.
func (l log) Evidence(ctx context.Context, r evidencecall.Request) (evidencecall.Response, error) {
	need := NeedRead
	switch r.Do {
	case evidencecall.Init, evidencecall.NewGeneration:
		need = NeedManage
	case evidencecall.Checkpoint:
		need = NeedSign
	case evidencecall.Verify:
		need = NeedVerify
	}
	return with(ctx, l, need, func(p Part) (evidencecall.Response, error) { return p.Evidence(ctx, r) })
}
