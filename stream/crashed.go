package stream

import (
	"bytes"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
)

// clearMax bounds how much of a journal is zeroed for going on in it, bytes. Where there is more,
// it takes less time to start another one, if that exists.
const clearMax = 8 << 20

// settled reports whether it is quick to go on in the last journal, and no journal has the half of a
// header: what is written over it might complete it.
func (d *dirState) settled() bool {
	journals := 0
	for n, f := range d.journals {
		if d.sizes[n] < 0 {
			continue
		}
		journals++
		if len(f.data) < journal.FramesAt || !bytes.Equal(f.data[:journal.HeaderSize],
			f.data[journal.HeaderCopy:journal.HeaderCopy+journal.HeaderSize]) {
			return false
		}
	}
	last := d.lastLive()
	// Release 10 left quiet streams with one journal. Making another would fail on a full disk.
	isQuick := journals == 1 || int64(len(last.Data))-last.Stop <= clearMax
	return d.sizes[last.N] == int64(len(last.Data)) && isQuick
}

// resumeCrashed puts what was found on disk where it is, and goes on there, as after a sync (step 7). The
// journals are then as if they had been made for what they hold.
func (s *Stream) resumeCrashed(v *dirState) error {
	err := v.eachJournal(func(n int) error {
		for i, l := range v.plan.Live {
			if l.Scan.N == n {
				return rewriteFrames(s.fsys, v.journalPath(n), l.Scan, i == len(v.plan.Live)-1)
			}
		}
		return nil
	})
	if err == nil {
		err = s.syncFiles(v.unsynced())
	}
	if err == nil {
		err = s.saveProducers(v.plan.Next)
	}
	if err == nil {
		err = s.resume(v)
	}
	if err != nil {
		return err
	}
	s.mark(s.durable, false)
	if s.report.Replayed > 0 {
		s.emit(Event{Kind: EventRecovered, From: Seq(s.durable - s.report.Replayed), To: Seq(s.durable)})
	}
	return s.fail
}

// rewriteFrames writes the good frames of a journal again, the same bytes, and puts them on disk. In the last one
// nothing is left after them of frames that were never complete: those to come could complete them.
func rewriteFrames(fsys disk.FS, path string, x *journal.Scan, last bool) error {
	f, err := fsys.OpenRW(path)
	if err != nil {
		return err
	}
	end := x.Stop
	if x.StopKind >= 0 { // a mark: it says what was durable
		end += journal.FrameSize
	}
	if _, err = f.WriteAt(x.Data[:end], 0); err == nil && last {
		err = clearFrom(f, x.Data, end)
	}
	if err == nil {
		err = f.DataSync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	return err
}

var zeros [64 << 10]byte

// clearFrom makes zeros of what f has from off on. b is what it has now.
func clearFrom(f disk.File, b []byte, off int64) error {
	for off < int64(len(b)) {
		n := min(int64(len(b))-off, int64(len(zeros)))
		if !bytes.Equal(b[off:off+n], zeros[:n]) {
			if _, err := f.WriteAt(zeros[:n], off); err != nil {
				return err
			}
		}
		off += n
	}
	return nil
}
