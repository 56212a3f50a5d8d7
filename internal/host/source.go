package host

import (
	"context"
	"errors"

	"example.com/ledger/dictionary"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// A source reads a driver's stream, or only one of its partitions.
type source struct {
	d    *driver
	only *log
	of   *handle
}

func (s source) logs() []*log {
	if s.only != nil {
		return []*log{s.only}
	}
	return s.d.logs()
}

// View implements report.Source.
func (s source) View(ctx context.Context) (*report.View, error) {
	if err := s.d.Refresh(ctx); err != nil {
		return nil, err
	}
	v := &report.View{ID: s.d.Layout().ID, Partitioned: s.d.Layout().Partitions > 0}
	if s.only != nil {
		v.ID, v.Partitioned = s.only.info.ID, false
	}
	for _, l := range s.logs() {
		snap, err := l.snapshot(ctx, s.of.schema)
		if err != nil {
			v.Close()
			return nil, err
		}
		v.Snapshots = append(v.Snapshots, snap)
	}
	return v, nil
}

// Dictionary implements report.Source.
func (s source) Dictionary(context.Context) (*dictionary.Dictionary, error) {
	info, err := s.logs()[0].current()
	if err != nil {
		return nil, err
	}
	return s.d.codes.Load(s.d.infos(info.History))
}

// DictionaryOnDemand implements store.OnDemandSource.
func (s source) DictionaryOnDemand(context.Context) (*dictionary.Dictionary, error) {
	info, err := s.logs()[0].current()
	if err != nil {
		return nil, err
	}
	return s.d.codes.OnDemand(s.d.infos(info.History))
}

// Wait implements report.Source.
func (s source) Wait(ctx context.Context, index int, next stream.Seq) error {
	v, err := s.logs()[index].view()
	if err != nil {
		return err
	}
	for _, err := range v.Tail(ctx, next) {
		if errors.Is(err, stream.ErrPoisoned) {
			return err
		}
		break // the next view shows any other problem
	}
	return nil
}
