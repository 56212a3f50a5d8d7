package client

import (
	"context"
	"fmt"
	"sync"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/wire"
)

var dictionaries = dictionary.Internal(access.Key{})

// downloadCost is about how long it takes to download one entry as part of a whole dictionary.
const downloadCost = time.Microsecond

// pageEntries is how many consecutive entries one request fetches. Neighbouring records often have
// neighbouring codes.
const pageEntries = 256

// remoteEntries are the first entries of a large field, which are requested as they are needed. Once that
// has taken as long as a download would, they are downloaded.
type remoteEntries struct {
	ctx    context.Context
	source source
	field  string
	count  int
	link   *link // that sent count

	mu      sync.Mutex
	entries map[int]dictfile.Entry // by index
	indexes map[string]int         // −1 for a string that is absent
	all     *dictfile.List
	spent   time.Duration
	err     error
}

// Remote implements dictfile.RemoteSource.
func (*remoteEntries) Remote() {}

// Len implements dictfile.Source.
func (r *remoteEntries) Len() int { return r.count }

// Entry implements dictfile.Source.
func (r *remoteEntries) Entry(index int) dictfile.Entry {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.entries[index]; !ok && r.all == nil {
		r.lookUp(uint64(index-index%pageEntries+1), "")
		if _, ok = r.entries[index]; !ok && r.all == nil && r.err == nil {
			r.err = fmt.Errorf("%w: the server lacks code %d of %s", wire.ErrStale, index+1, r.field)
		}
	}
	if r.all != nil {
		return r.all.Entry(uint64(index + 1))
	}
	return r.entries[index]
}

// Find implements dictfile.Source.
func (r *remoteEntries) Find(text string) (int, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	index, ok := r.indexes[text]
	if !ok && r.all == nil && checkUTF8(r.field, text) == nil {
		index, ok = r.lookUp(0, text), true
		r.indexes[text] = index
	}
	if r.all != nil {
		index, ok = int(r.all.Find(text))-1, true
	}
	return index, ok && index >= 0 && index < r.count
}

// lookUp requests a page from a code on, or the entry of a string. It returns the first index, or −1.
// It may set r.all instead.
func (r *remoteEntries) lookUp(code uint64, text string) int {
	if r.err != nil || r.spent > time.Duration(r.count)*downloadCost {
		r.download()
		return -1
	}
	request, began := r.source.read(wirecall.OpEntry), time.Now()
	request.Field, request.Number, request.Text = r.field, code, text
	if code != 0 {
		request.Following = pageEntries - 1
	}
	var got wirecall.Entry
	var from *link
	from, r.err = r.source.askDictionary(r.ctx, &request, &got)
	if from != r.link { // the response may be from another history than the entries so far
		r.download()
		return -1
	}
	if r.spent += time.Since(began); r.err != nil || got.Code == 0 || got.Code > uint64(r.count) {
		return -1
	}
	r.entries[int(got.Code-1)] = dictfile.Entry(got.Entry)
	for i, e := range got.Following {
		r.entries[int(got.Code)+i] = dictfile.Entry(e)
	}
	return int(got.Code - 1)
}

func (r *remoteEntries) download() {
	if r.err != nil || r.all != nil {
		return
	}
	d, err := r.source.Dictionary(r.ctx)
	switch {
	case err != nil:
		r.err = err
	case d.Len(r.field) < r.count:
		r.err = fmt.Errorf("%w: the server lacks code %d of %s", wire.ErrStale, r.count, r.field)
	case !r.agreesWith(d):
		r.err = fmt.Errorf("%w: field %s", codeguard.ErrChanged, r.field)
	default:
		r.all = dictionaries.List(d, r.field)
	}
}

// agreesWith reports whether d has the entries that were requested so far.
func (r *remoteEntries) agreesWith(d *dictionary.Dictionary) bool {
	for index, e := range r.entries {
		if index < r.count && d.Entry(r.field, uint64(index+1)).Text != e.Text {
			return false
		}
	}
	return true
}

// Load implements dictfile.Source.
func (r *remoteEntries) Load() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.download()
	return r.err
}

// Err implements dictfile.Source.
func (r *remoteEntries) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}
