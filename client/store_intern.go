package client

import (
	"context"
	"fmt"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// internMax bounds the entries of one request by their weight, which exceeds their encoded size.
const internMax = protocol.BodyMax - 4096

// Intern implements store.Driver. Entries that need several requests are checked as a whole first, so that
// a refusal leaves none of them in the dictionary.
func (d *driver) Intern(ctx context.Context, field string, entries []dictionary.Entry) (codes []uint64, err error) {
	for _, e := range entries {
		if err := checkUTF8(field, e.Text); err != nil {
			return nil, err
		}
	}
	if len(entries) == 0 {
		_, err := d.intern(ctx, field, nil) // declares that the field holds strings
		return []uint64{}, err
	}
	n := fitting(entries)
	if n == len(entries) {
		return d.intern(ctx, field, entries)
	}
	if err := d.checkEntries(ctx, field, entries); err != nil {
		return nil, err
	}
	for ; len(entries) > 0; n = fitting(entries) {
		more, err := d.intern(ctx, field, entries[:n])
		if err != nil {
			return nil, err
		}
		codes, entries = append(codes, more...), entries[n:]
	}
	return codes, nil
}

// fitting returns how many of the entries go into the next request.
func fitting(entries []dictionary.Entry) int {
	size := int64(0)
	for i, e := range entries {
		if size += dictfile.Weight(dictfile.Entry(e)); size > internMax && i > 0 {
			return i
		}
	}
	return len(entries)
}

// checkEntries adds the entries to a copy of the dictionary. Only a cluster's limit needs the real one.
func (d *driver) checkEntries(ctx context.Context, field string, entries []dictionary.Entry) error {
	draft, clustered := dictionary.New([16]byte{}), d.client.ClusterID() != ""
	if clustered {
		stored, err := d.whole().Dictionary(ctx)
		if err != nil {
			return err
		}
		draft = stored.Draft()
	}
	before := metafile.DictionarySize(dictionaries.Table(draft))
	for _, e := range entries {
		code, err := draft.Assign(field, e.Text)
		if err == nil && e.Tick != "" {
			err = draft.SetTick(field, e.Text, e.Tick)
		}
		if err != nil {
			return dictstore.Refusal(err)
		}
		draft.Widen(field, code, e.PxScale, e.QtyScale)
	}
	if clustered && metafile.DictionarySize(dictionaries.Table(draft)) > max(before, metafile.ClusterDictionaryMax) {
		return fmt.Errorf("%w: with these strings in %s, the dictionary would exceed a cluster's limit of %d MiB; %s",
			stream.ErrOption, field, metafile.ClusterDictionaryMax>>20, dictfile.Remedy)
	}
	return nil
}

func (d *driver) intern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	codes, err := wirecall.OpIntern.Send(ctx, d, wirecall.Request{Field: field, Entries: entries})
	if err == nil && len(codes) != len(entries) {
		return nil, fmt.Errorf("%w: %d codes for %d strings", wire.ErrProtocol, len(codes), len(entries))
	}
	return codes, err
}
