package stream

import (
	"time"
	"weak"

	"example.com/ledger/internal/format/streamdir"
)

// A deleted file keeps its disk space for as long as it is mapped, and a Reader learns of deletions only when it takes
// a snapshot. So one that has taken any also looks from time to time.

// It looks once in each idleCheck. After idleChecksMax of them without a snapshot, it unmaps all files and stops.
const (
	idleCheck     = 5 * time.Second
	idleChecksMax = 120
)

// An idleWatch is guarded by the reader's mu.
type idleWatch struct {
	timer  *time.Timer // nil while the reader maps no file
	checks int         // since the last snapshot
	state  cursorState // when the files were last compared with drops.json
}

// watchIdleLocked starts the timer unless it runs. That does not keep a reader alive which nobody has closed.
func (r *Reader) watchIdleLocked() {
	r.idle.checks = 0
	if r.idle.timer != nil {
		return
	}
	state := weak.Make(r.readerState)
	r.idle.timer = time.AfterFunc(idleCheck, func() {
		if alive := state.Value(); alive != nil {
			(&Reader{readerState: alive}).releaseDeleted()
		}
	})
}

// releaseDeleted unmaps the files that the writer has deleted. It changes nothing that the reader shows.
func (r *Reader) releaseDeleted() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done {
		return
	}
	r.idle.checks++
	v := r.versions.present.Load()
	switch {
	case r.versions.snapshots() > 0: // it can read a deleted file only through its mapping, and may stay for days
		r.idle.timer.Reset(idleCheck * time.Duration(max(1, r.idle.checks-idleChecksMax)))
		return
	case r.idle.checks > idleChecksMax:
		v.evict()
		r.idle.timer = nil
		return
	}
	r.idle.timer.Reset(idleCheck)
	now, err := r.pollCursors()
	if err == nil && (now == r.state || now == r.idle.state) {
		return
	}
	r.idle.state = now
	drops, err := readDrops(r.fsys, r.dir, r.gone.id)
	if err != nil || r.gone.changed() != nil { // the whole stream may be gone
		v.evict()
		return
	}
	dropped := streamdir.Dropped(drops)
	for _, f := range v.files {
		if dropped.Covers(f.first, f.end) {
			f.Evict()
		}
	}
	if v.base != nil && r.gone.replacedBase(v.base.file.Path()) {
		v.base.file.Evict()
	}
}
