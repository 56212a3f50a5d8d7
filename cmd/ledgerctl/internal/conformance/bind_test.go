package conformance

import (
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// bindNamed replaces a field by one of the same kind and another scale. No struct may reach the new field through
// a handle that names the old version.
func (v *versioned) bindNamed() {
	type neutral struct {
		Seq uint64
		TS  int64
		A   int16
		B   uint8
		X   int8
		_   [4]byte
	}
	type misleading struct {
		Seq uint64
		TS  int64
		A   int16
		B   uint8
		D   int8
		_   [4]byte
	}
	ctx, first := v.Context(), v.first.Schema()
	v.must("alter $S --drop c --add d:i8:1")
	view, err := v.open(nil).WithSchema(first)
	v.ok(err)
	want := newTable("c")
	for _, s := range []*store.Stream{v.open(first), view} {
		_, err = store.Bind[misleading](s)
		v.is(err, stream.ErrSchemaMismatch)
		typed, err := store.Bind[neutral](s)
		v.ok(err)
		_, err = typed.Append(ctx, []neutral{{X: 25}})
		v.ok(err)
		want.add(25)
	}
	v.equal(v.command("dump $S $FRESH --schema-version 1"), want)

	unnamed, err := store.Bind[misleading](v.open(nil))
	v.ok(err)
	if got := unnamed.Stream().Schema(); got.Equal(first) {
		v.Errorf("without a named version the field names must decide, got %v", got)
	}
}
