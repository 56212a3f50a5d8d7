package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wireconsumer"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A served is the host.Holder of one principal's stream or set: it puts roles around the host's operations. It holds
// no handle between them, so it survives a reopening of the stream. The staleness bound applies when it is opened,
// and while it is followed.
type served struct {
	*backend
	name  string
	stale *time.Duration
	write bool

	mu      sync.Mutex
	layout  partition.Layout
	members []*servedMember
}

// A servedMember is one partition or the plain stream.
type servedMember struct {
	name string
	info stream.Info // when it was opened
}

func (s *served) Refresh(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.members) == 0 {
		if err := s.add(ctx, s.name); !errors.Is(err, errSet) {
			if err == nil {
				s.layout.ID = s.members[0].info.ID
			}
			return err
		}
	} else if s.layout.Partitions == 0 {
		return nil
	}
	layout, err := partition.ReadLayout(s.r.dir(s.name))
	err = s.r.mode.elsewhere(err)
	if err == nil && len(s.members) > 0 && layout.ID != s.layout.ID {
		err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, s.name)
	}
	for err == nil && len(s.members) < layout.Partitions {
		err = s.add(ctx, partition.Name(s.name, len(s.members)))
	}
	if err == nil {
		s.layout = layout
	}
	return err
}

func (s *served) add(ctx context.Context, name string) error {
	h, err := s.r.Acquire(ctx, name)
	if err != nil {
		return err
	}
	defer h.Release()
	if s.stale != nil && h.ageUnknown() {
		return errAgeUnknown
	}
	s.members = append(s.members, &servedMember{name: name, info: h.Settings()})
	return nil
}

func (s *served) known() []*servedMember {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.members
}

func (s *served) Layout() partition.Layout {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.layout
}

func (s *served) ID(index int) [16]byte { return s.known()[index].info.ID }

func (s *served) Settings(index int) stream.Info { return s.known()[index].info }

func (s *served) Maintains() bool { return s.mayManage(s.name) == nil }

// A tier names paths and hosts that the server would use with its own credentials.
var errClientTier = fmt.Errorf("%w: a client cannot set a tier: run ledgerctl tier set on the server", stream.ErrOption)

func (s *served) CheckChange(_ int, c stream.Change) error {
	if err := s.mayManage(s.name); err != nil || c.Tier == nil {
		return err
	}
	return errClientTier
}

// allow checks the roles for a need. The rules for a set apply to its partitions.
func (s *served) allow(need host.Need, member string) error {
	switch need {
	case host.NeedRead:
		return s.who.Check(RoleRead, member)
	case host.NeedImports:
		if s.write {
			return s.who.Check(RoleRead|RoleAppend, member)
		}
		return s.who.Check(RoleRead, member)
	case host.NeedAppend:
		return s.who.Check(RoleAppend, member)
	case host.NeedSign:
		return s.mayChange(RoleAppend|RoleAdmin, s.name)
	case host.NeedVerify:
		return s.who.Check(RoleAdmin, member)
	case host.NeedRetain:
		return s.mayRetain(s.name, s.Settings(0).Schema)
	}
	return s.mayManage(s.name)
}

// handle returns a partition for a need. Release it.
func (s *served) handle(ctx context.Context, index int, version *schema.Schema, need host.Need) (*Handle, error) {
	m := s.known()[index]
	if err := s.allow(need, m.name); err != nil {
		return nil, err
	}
	return s.r.acquireIn(ctx, m.name, m.info.ID, version)
}

// ErrVerifying means that another verification is running. A server runs one at a time.
var ErrVerifying = errors.New("another verification is running; retry when it finishes")

func (s *served) Acquire(ctx context.Context, index int, version *schema.Schema, need host.Need) (host.Part, error) {
	h, err := s.handle(ctx, index, version, need)
	if err != nil {
		return nil, err
	}
	p := &servedPart{s: s, h: h, need: need, endVerifying: func() {}}
	switch {
	case need == host.NeedAppend:
		err = h.writable()
	case need != host.NeedVerify:
	case s.r.verifying.TryLock():
		p.endVerifying = sync.OnceFunc(s.r.verifying.Unlock)
	default:
		err = ErrVerifying
	}
	if err != nil {
		h.Release()
		return nil, err
	}
	return p, nil
}

func (s *served) Consumer(index int, version *schema.Schema, name string) store.Consumer {
	lock := &consumerLock{count: new(atomic.Int32)}
	unlock := func() {
		lock.release()
		lock = &consumerLock{count: lock.count}
	}
	return wireconsumer.New(s.ID(index), name, func(ctx context.Context, m *protocol.Commit) (protocol.End, error) {
		h, err := s.handle(ctx, index, version, host.NeedRead)
		if err != nil {
			return protocol.End{}, err
		}
		defer h.Release()
		return lock.do(ctx, h, s.who, m) // it works by path, so a closing of the stream does not disturb it
	}, unlock)
}

// withFiles calls f with the partitions' directories and any writers, while the registry has them all open.
func (s *served) withFiles(ctx context.Context, f func([]stream.Info, []*stream.Stream) error) error {
	if err := s.Refresh(ctx); err != nil {
		return err
	}
	var infos []stream.Info
	var writers []*stream.Stream
	for _, m := range s.known() {
		h, err := s.r.AcquireID(ctx, m.name, m.info.ID)
		if err != nil {
			return err
		}
		defer h.Release()
		infos = append(infos, h.Info()) // acquiring a reader has refreshed it
		if w, ok := h.View.(*stream.Stream); ok {
			writers = append(writers, w)
		}
	}
	return f(infos, writers)
}

// Dictionary is also for a principal that may only append, which needs it to encode strings.
func (s *served) Dictionary(ctx context.Context, load host.Loader) (codes *dictionary.Dictionary, err error) {
	if err := s.who.Check(RoleRead|RoleAppend, s.name); err != nil {
		return nil, err
	}
	err = s.withFiles(ctx, func(infos []stream.Info, _ []*stream.Stream) (err error) {
		codes, err = load(&s.r.family(s.name).codes, infos)
		return err
	})
	return codes, err
}

func (s *served) Intern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	if err := s.mayChange(RoleAppend, s.name); err != nil {
		return nil, err
	}
	return s.intern(ctx, field, entries)
}

// DeclareSides lets a principal that may append make this one change, under its own name.
func (s *served) DeclareSides(ctx context.Context, _ *host.Driver) error {
	if err := s.mayChange(RoleAppend, s.name); err != nil {
		return err
	}
	admin := newPrincipal(s.who.Name(), rule{RoleRead | RoleAdmin, []string{"*"}})
	defer admin.revoke()
	trusted := &served{backend: &backend{r: s.r, who: admin}, name: s.name, layout: s.Layout(),
		members: slices.Clone(s.known())}
	return host.NewDriver(trusted, tiering.Buckets{}).AlterSides(ctx)
}

func (s *served) Grow(ctx context.Context, d *host.Driver, partitions int) error {
	if err := s.mayManage(s.name); err != nil {
		return err
	}
	if err := s.Refresh(ctx); err != nil {
		return err
	}
	return s.r.mode.grow(ctx, s, d, partitions)
}

func (s *served) AlterSchema(ctx context.Context, d *host.Driver, c stream.Change) (store.Config, error) {
	if err := s.CheckChange(0, c); err != nil {
		return store.Config{}, err
	}
	if err := s.r.mode.alterSchema(ctx, s, d, c); err != nil {
		return store.Config{}, err
	}
	h, err := s.handle(ctx, 0, nil, host.NeedManage)
	if err != nil {
		return store.Config{}, err
	}
	defer h.Release()
	return store.ConfigOf(h.Settings()), nil
}

// A servedPart is the host.Part of a served.
type servedPart struct {
	s            *served
	h            *Handle
	need         host.Need
	endVerifying func()
}

func (p *servedPart) Dir() (string, error) { return p.h.Dir(), nil }

func (p *servedPart) Name() string { return p.h.Name() }

func (p *servedPart) View(ctx context.Context) (host.View, error) { return p.h.during(ctx), nil }

func (p *servedPart) Await(ctx context.Context, next stream.Seq, _ bool) error {
	return p.h.await(ctx, next)
}

func (p *servedPart) Writer() host.Writer { return requestWriter{p.h.writer, p.h} }

// ReplicatedProducers returns the file of the stream's producers as this node has applied them. Package host asks.
func (p *servedPart) ReplicatedProducers(ctx context.Context) ([]byte, error) {
	w, ok := p.h.writer.(nodeWriter)
	if !ok {
		return nil, nil
	}
	return w.node.ProducersFile(ctx, p.h.Name())
}

func (p *servedPart) Complete(_ context.Context, d *store.Description) {
	first := d.Config.FirstSeq
	d.Config = store.ConfigOf(p.h.Settings())
	d.Config.FirstSeq = first
	_, d.Counters = p.h.View.(*stream.Stream)
}

func (p *servedPart) Maintain(ctx context.Context, f func(host.Maintainer) error) error {
	return p.h.writer.Maintain(ctx, p.s.who.Name(), f)
}

// Release checks a reader's role again, because what it has read may be newer than the role's end.
func (p *servedPart) Release() error {
	p.endVerifying()
	p.h.Release()
	if p.need != host.NeedRead {
		return nil
	}
	return p.s.allow(p.need, p.h.Name())
}
