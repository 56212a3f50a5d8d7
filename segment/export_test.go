package segment

import "example.com/ledger/schema"

// Eager tells the tests whether the last Release unmaps.
const Eager = eager

// The files of most tests are in memory.
var (
	OpenLegacyOn = openLegacyOn
)

// KindOf returns the kind of column that is read as a T.
func KindOf[T Int]() schema.Kind { return kindFor[T]() }

func (f *File) Mapped() bool { return f.refs.Load() > 0 }
