package stream

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
)

// A Remote has sealed segments of a stream elsewhere: those that retention took from this
// disk because they are there. Package tier has one.
type Remote interface {
	// View returns what is there now, and at least what was there when the records below
	// need were dropped here. Any number of goroutines may call it. The waits of the
	// call and of the view end with ctx, which is context.Background() if no request waits for them.
	View(ctx context.Context, need Seq) (RemoteView, error)
}

// A RemoteView is a frozen view of a Remote. A snapshot holds one, and closes it when it is
// closed itself. Any number of goroutines may use it.
type RemoteView interface {
	// First is the number of the first record that is kept there. It is the largest of all
	// numbers if the stream has no bucket.
	First() Seq
	// Find returns the segment that has record seq. Without one f is nil, and next is the
	// first number above seq that one has, or the largest of all numbers.
	Find(seq Seq) (f *segment.File, next Seq, err error)
	// Close gives back what the view holds.
	Close()
}

// An archiveView is a RemoteView that knows its history and can return whole files.
type archiveView interface {
	RemoteView
	// Start is the first sequence number that was ever stored. Records from there to First have expired.
	Start() (Seq, error)
	// ReadSegment returns the verified file of the segment that starts at first.
	ReadSegment(first Seq) ([]byte, error)
}

// remoteHalf is what a snapshot knows of the segments that are elsewhere. It asks for them
// when something isn't here.
type remoteHalf struct {
	source Remote          // nil: there are none
	ctx    context.Context // of the request that has the snapshot, or nil

	mu     sync.Mutex
	view   RemoteView
	closed bool
	moved  atomic.Pointer[movedFiles] // nil until a file has moved

	catalogueRead sync.Once
	catalogue     *catalogueView // nil if there is no usable one

	dropsRead sync.Once
	drops     *[]metafile.Drop // see Snapshot.drops; a pointer keeps a Snapshot comparable
	shown     *[]metafile.Drop // replaces drops after ShowExpired, unless it is nil
}

// open returns the view, made at the first call.
func (r *remoteHalf) open(v *version) (RemoteView, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.view != nil {
		return r.view, nil
	}
	need := Seq(0)
	for _, d := range v.drops {
		if d.Tiered() {
			need = Seq(d.To)
		}
	}
	view, err := r.source.View(orBackground(r.ctx), need)
	if err != nil {
		return nil, fmt.Errorf("records that aren't on this disk: %w", err)
	}
	r.view = view
	return view, nil
}

func (r *remoteHalf) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.view != nil {
		r.view.Close()
	}
	r.closed = true
	if moved := r.moved.Load(); moved != nil {
		for _, view := range moved.views {
			view.Close()
		}
	}
}

// withRemote lets a snapshot show the segments of r, too. Nothing is asked of r before a record
// is wanted that isn't here: the newest ones can be read without it. So First is what was
// dropped here first; if r has let it go since, reading it says so.
func (snap *Snapshot) withRemote(r Remote) *Snapshot {
	if r == nil {
		return snap
	}
	snap.remote.source = r
	snap.first = uint64(snap.Oldest())
	return snap
}

// SetContext makes the snapshot's waits for a bucket end with ctx. No other goroutine may be using the snapshot.
func (snap *Snapshot) SetContext(ctx context.Context) { snap.remote.ctx = ctx }

// onlyLocal makes a snapshot that nobody else uses show what is on this disk: figures are of
// that, and wait for no network.
func (snap *Snapshot) onlyLocal() {
	snap.remote.source = nil
	snap.first = snap.v.first(snap.end)
}

// elsewhere returns the part of a remote segment that holds seq, which no segment here does
// up to upTo. Without one it is the error for the records from seq on, and where to go on.
func (snap *Snapshot) elsewhere(seq, upTo uint64) (p Part, at uint64, err error) {
	if snap.remote.source == nil {
		err = snap.missing(seq, upTo)
		if d, ok := err.(*DroppedError); ok {
			upTo = uint64(d.To)
		}
		return p, upTo, err
	}
	view, err := snap.remote.open(snap.v)
	if err != nil {
		return p, upTo, err
	}
	return snap.partIn(view, seq, upTo)
}

// partIn is elsewhere in one view.
func (snap *Snapshot) partIn(view RemoteView, seq, upTo uint64) (p Part, at uint64, err error) {
	f, next, err := view.Find(Seq(seq))
	if err != nil {
		return p, upTo, err
	}
	if f != nil {
		return Part{n: snap, file: f, far: true, First: Seq(seq), End: min(Seq(f.Header().End()), Seq(upTo))}, seq, nil
	}
	upTo = min(upTo, uint64(next))
	err = snap.missing(seq, upTo)
	if d, ok := err.(*DroppedError); ok {
		if d.To > next { // the bucket has the rest of what was dropped
			d.From, d.To = Seq(seq), next
		}
		if snap.expiredOnDisk(seq) { // the bucket was asked in case it had brought them back
			d.Reason = metafile.ReasonExpired
		}
		if d.Is(ErrTiered) {
			err = explainAbsence(view, d, Seq(seq))
		}
		upTo = uint64(d.To)
	}
	return p, upTo, err
}

// Reasons for tiered records that the attached bucket does not have.
const (
	reasonTierOff     = metafile.ReasonTiered + ", but the tier is off; set it again to read them"
	reasonTierChanged = metafile.ReasonTiered + ", but the tier was changed; set the earlier one to read them"
)

// explainAbsence narrows d to the records that view lacks for the same reason as seq, and returns their error.
func explainAbsence(view RemoteView, d *DroppedError, seq Seq) (err error) {
	var start Seq
	if archive, ok := view.(interface{ Start() (Seq, error) }); ok {
		if start, err = archive.Start(); err != nil {
			return err
		}
	}
	switch first := view.First(); {
	case first == math.MaxUint64:
		d.Reason = reasonTierOff
	case seq < start:
		d.To, d.Reason = min(d.To, start), reasonTierChanged
	case seq < first:
		d.From, d.To, d.Reason = max(d.From, start), min(d.To, first), metafile.ReasonExpired
	default:
		return &CorruptError{Offset: -1, From: uint64(seq), To: uint64(d.To),
			Detail: "dropped locally after upload, and now missing from the bucket"}
	}
	return d
}

// BucketFirst returns the first sequence number in the snapshot's bucket. ok is false if no bucket can be read.
func (snap *Snapshot) BucketFirst() (first uint64, ok bool) {
	if snap.remote.source == nil {
		return 0, false
	}
	view, err := snap.remote.open(snap.v)
	if err != nil {
		return 0, false
	}
	first = uint64(view.First())
	return first, first != math.MaxUint64
}
