package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"example.com/ledger/store"
)

// internMax bounds the strings of one request.
const internMax = 1024

// A sharedKeys lets a partition be replayed into the same partition of another set, if both have strings as keys.
//
// A set routes by the code of a key, and gives codes in the order in which it meets the strings. The output would meet
// them in another order than the input did, and route them elsewhere. So the input's strings are added to the output
// first, in the order of their codes. The replays of all partitions add the same sequence, and so may run at once.
// No stored code changes, and the output still refuses a record that belongs to another partition.
type sharedKeys struct {
	in, out       *store.Stream
	inKey, outKey string
	field         int    // of inKey
	shared        uint64 // the input's codes up to this one need nothing more
	impossible    bool   // a key is a number, or the output has strings of its own
	rows          []byte
}

// newSharedKeys returns nil unless in and out are partitions with the same index and count. out may be nil.
func newSharedKeys(in, out *store.Stream) *sharedKeys {
	if out == nil {
		return nil
	}
	from, i, inSet := in.Set()
	to, k, outSet := out.Set()
	if !inSet || !outSet || i != k || from.Partitions != to.Partitions || from.Partitions == 1 {
		return nil
	}
	field, ok := in.Schema().Index(from.Key)
	if !ok || to.Key == "" {
		return nil
	}
	return &sharedKeys{in: in, out: out, inKey: from.Key, outKey: to.Key, field: field}
}

// share gives the output the keys of some inputs, before those are applied.
func (k *sharedKeys) share(ctx context.Context, inputs store.Records) (err error) {
	if k.impossible {
		return nil
	}
	if k.rows, err = inputs.AppendRows(k.rows[:0]); err != nil {
		return err
	}
	s, highest := k.in.Schema(), uint64(0)
	for record := range slices.Chunk(k.rows, s.Width()) {
		highest = max(highest, s.Uint(record, k.field))
	}
	if highest <= k.shared {
		return nil
	}
	missing, err := k.missing(ctx)
	for texts := range slices.Chunk(missing, internMax) {
		if err == nil {
			_, err = k.out.Intern(ctx, k.outKey, texts...)
		}
	}
	if err != nil {
		return fmt.Errorf("give its keys to %s: %w", k.out.Name(), err)
	}
	return nil
}

// missing returns the strings with which the input's key continues that of the output.
func (k *sharedKeys) missing(ctx context.Context) (texts []string, _ error) {
	to, err := k.out.DictionaryOnDemand(ctx)
	if err != nil {
		return nil, err
	}
	from, err := k.in.DictionaryOnDemand(ctx)
	if err != nil {
		return nil, err
	}
	has := uint64(to.Len(k.outKey))
	k.shared = uint64(from.Len(k.inKey))
	last, _ := to.Text(k.outKey, has)
	want, _ := from.Text(k.inKey, has)
	k.impossible = !from.Has(k.inKey) || !to.Has(k.outKey) || last != want
	for code := has + 1; code <= k.shared && !k.impossible; code++ {
		text, ok := from.Text(k.inKey, code)
		if k.impossible = !ok; ok {
			texts = append(texts, text)
		}
	}
	return texts, cmp.Or(from.Err(), to.Err())
}
