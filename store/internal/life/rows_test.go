package life

import (
	"context"
	"errors"
	"strings"
	"testing"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/stream"
)

// storedOrRefused notes the outcome of an append by a writer that cannot encode its rows again.
func (l *life) storedOrRefused(o order, err error) {
	l.Helper()
	if err == nil {
		l.orders = append(l.orders, o)
	} else if !errors.Is(err, stream.ErrRewound) && (l.location != inDirectory || !errors.Is(err, stream.ErrClosed)) {
		l.Fatal(err)
	}
}

// ledgerctl append, imports, the drop copy and HTTP encode text in this way.
func TestTextAfterASetback(t *testing.T) {
	eachSetback(t, setbacks, func(l *life) func() {
		l.append(l.other, plainAppend, l.order("bob"))
		s := l.gateway.orders.Stream()
		guard := codeguard.New(codeguard.SourceOf(s.Source()), s.Schema())
		d, err := s.DictionaryOnDemand(l.ctx)
		l.check(err)
		encoder := records.NewEncoder(s.Schema(), d)
		encoder.SetGuard(guard)
		b := &records.Batcher{Width: s.Schema().Width(), Size: 1, Encoder: encoder, Interner: s}
		b.Append = func(ctx context.Context, rows codeguard.Rows, _ []int) error {
			_, err := s.AppendGuarded(ctx, rows, stream.AppendOptions{})
			return err
		}
		return func() {
			in := strings.NewReader("ts,account,side\n100ns,bob,\n")
			err := b.Run(l.ctx, records.Open(l.ctx, in, s.Schema(), records.Options{Texts: encoder}, 1))
			l.storedOrRefused(order{TS: 100, Account: "bob"}, err)
		}
	})
}

// Package replay encodes its outputs in this way.
func TestEncodedRowsAfterASetback(t *testing.T) {
	eachSetback(t, setbacks, func(l *life) func() {
		orders, o := l.gateway.orders, l.order("bob")
		rows, err := orders.EncodeGuarded(l.ctx, nil, []order{o}, codeguard.Add)
		l.check(err)
		return func() {
			_, err := orders.Stream().AppendGuarded(l.ctx, rows, stream.AppendOptions{})
			l.storedOrRefused(o, err)
		}
	})
}
