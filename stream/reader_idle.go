package stream

import (
	"time"
	"weak"

	"example.com/ledger/internal/format/streamdir"
)

// A deleted file keeps its disk space for as long as it is mmapped, and a Reader learns of deletions only when it takes
// a snapshot. So after its first snapshot, a Reader also checks for deleted files on a timer.

// The timer fires every idleCheck. After idleChecksMax checks without a snapshot, it unmaps all files and stops.
const (
	idleCheck     = 5 * time.Second
	idleChecksMax = 120
)

// An idleWatch is the state of the timer that unmaps deleted files. It is guarded by the reader's mu.
type idleWatch struct {
	timer  *time.Timer // nil while the reader maps no file
	checks int         // timer runs since the last snapshot
	state  cursorState // the writer's state when the files were last compared with drops.json
}

// watchIdleLocked starts the timer if it is not running. The timer holds only a weak pointer, so an unclosed Reader can
// still be garbage-collected.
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

// releaseDeleted unmaps the files that the writer has deleted. It does not change the reader's current version.
func (r *Reader) releaseDeleted() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done {
		return
	}
	r.idle.checks++
	v := r.versions.present.Load()
	switch {
	case r.versions.snapshots() > 0: // an open snapshot needs the mappings, perhaps for days, so back off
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
	drops, err := streamdir.ReadDrops(r.fsys, r.dir, r.gone.id)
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
