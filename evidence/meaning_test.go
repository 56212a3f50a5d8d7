package evidence

import (
	"testing"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/streamdir"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// The changes in this file leave every record's bytes as they were signed, but not what a reader gets.

func (r *rig) read(name string) []byte { return must(streamdir.Read(r.fs, dir+"/"+name, 1<<24)) }

func (r *rig) write(name string, b []byte) { check(disk.Replace(r.fs, dir+"/"+name, disk.Content(b))) }

// signedRig returns a closed stream of 250 records with five strings, and its checkpoint.
func signedRig(t *testing.T, o stream.Options) (*rig, Checkpoint) {
	o.Capacity = 100
	r := newRig(t, o)
	r.learn(5)
	r.append(250)
	check(r.s.Seal())
	c := r.enable()
	check(r.s.Close())
	return r, c
}

func TestForgedSegmentBounds(t *testing.T) {
	for layout, forge := range map[segment.Layout]func(*segment.Header){
		segment.Rows:    func(h *segment.Header) { h.MaxTime = h.MinTime },
		segment.Columns: func(h *segment.Header) { h.Flags |= segment.FlagSorted },
	} {
		r, c := signedRig(t, stream.Options{Layout: layout})
		b := r.read(segment.Name(100))
		h := must(segment.DecodeHeader(b[:segment.HeaderSize]))
		forge(&h)
		r.write(segment.Name(100), append(h.Append(nil), b[segment.HeaderSize:]...))
		is(t, failure(verifyOn(r.fs, c)), ErrTampered, segment.Name(100))
	}
}
