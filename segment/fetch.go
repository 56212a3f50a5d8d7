package segment

import (
	"context"
	"errors"

	"example.com/ledger/internal/base/disk"
)

// fetched calls check, which reads bytes [off, off+n) of the file. Where they come from
// elsewhere they are brought first, and once more if check finds damage: what is stored there
// may be right, and only its copy here damaged.
func (v *view) fetched(ctx context.Context, off, n int, check func() error) error {
	r, ok := v.m.(disk.Fetcher)
	if !ok {
		return check()
	}
	if err := r.Fetch(ctx, off, n, false); err != nil {
		return err
	}
	err := check()
	if errors.Is(err, ErrCorrupt) || errors.Is(err, disk.ErrFault) {
		if err = r.Fetch(ctx, off, n, true); err == nil {
			err = check()
		}
	}
	return err
}

// For returns the records for a request: waits for bytes that are elsewhere end with its context. That comes
// by reference, to keep a Segment small.
func (seg Segment) For(request *context.Context) Segment {
	seg.request = request
	return seg
}

func (seg *Segment) context() context.Context {
	if seg.request == nil {
		return context.Background()
	}
	return *seg.request
}

// willNeed asks for bytes [off, off+n) of the file ahead.
func (seg *Segment) willNeed(off, n int) {
	if far, ok := seg.v.m.(disk.Fetcher); ok {
		far.FetchAhead(seg.context(), off, n)
		return
	}
	seg.v.m.WillNeed(off, n)
}

// forget makes a mapping that was just made be checked again where its bytes come from
// elsewhere, as they are not those of the mapping before, and after a finding that Distrust could not tell it.
func (f *File) forget(m disk.Mapping) {
	_, far := m.(disk.Fetcher)
	if far && !f.far { // once, as others read it without a lock from then on
		f.far = true
	}
	if findings := disk.Findings.Load(); far || findings != f.expiry.findings {
		f.expiry.findings = findings
		f.dropChecks()
	}
}

// Touched returns the fields, and TimeField, that have been read and whose checks have not expired.
func (f *File) Touched() (fields []int) {
	checked := f.trusted()
	for c := range 1 + f.s.NumFields() {
		if checked&checkedColumn(c) != 0 {
			fields = append(fields, c-1)
		}
	}
	return fields
}

// gapShare is the part of a request that may be bytes between columns that nobody asked for.
const gapShare = 20

// Ahead asks for fields, or TimeField, of the run ahead, like WillNeed. Columns that are neighbours
// come with one request where the bytes are elsewhere.
func (seg Segment) Ahead(fields []int) {
	if seg.v == nil || seg.n == 0 || seg.lease.Err() != nil {
		return
	}
	seg.v.f.use.Store(awaited)
	if _, ok := seg.v.m.(disk.Fetcher); !ok || seg.v.geo.Layout == Rows {
		for _, field := range fields {
			seg.WillNeed(field)
		}
		return
	}
	var wanted [columnsMax]bool
	for _, field := range fields {
		if field, stored := seg.storedField(field); stored {
			wanted[field+1] = true
		}
	}
	from, to := 0, 0
	for c, p := range seg.v.cols { // whole ones, as their checksums need them
		if !wanted[c] {
			continue
		}
		off, size := p.off, p.bytes
		if from < to && off-to > (to-from+size)/gapShare {
			seg.willNeed(from, to-from)
			from, to = 0, 0
		}
		if from == to {
			from = off
		}
		to = off + size
	}
	seg.willNeed(from, to-from)
}
