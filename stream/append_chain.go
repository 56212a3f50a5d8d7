package stream

import (
	"slices"
	"sync"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/producer"
)

// If a producer sent one record per batch, each record would cost a mutex lock, two WAL frames and a system call. So
// queued batches are appended together as a "run": one extension frame with their numbers, and one frame of records.

var entryLists = sync.Pool{New: func() any { return new([]producer.Entry) }}

// appendChain appends several consecutive batches of one producer, numbered from o.Number, which must be above 1. recs
// holds all records, and counts holds the size of each batch. The first result is how many unacknowledged batches the
// producer may have: see windowLocked.
//
// appendChain calls stored(first, repeated) for each batch, under mu, and stops at the first batch that fails. After
// ErrPoisoned, the stream may also hold batches that the callback has not seen.
func (s *Stream) appendChain(recs []byte, counts []uint32, o *AppendOptions,
	stored func(first Seq, repeated bool)) (remembered int, err error) {
	list := entryLists.Get().(*[]producer.Entry)
	defer entryLists.Put(list)
	*list = s.entriesOf(*list, recs, counts, o)

	s.mu.Lock()
	end, err := s.appendRunsLocked(recs, *list, stored)
	if err == nil && producer.Widens(len(counts), s.info.Capacity) {
		s.producers.Widen(producer.ID(o.Producer))
	}
	remembered = s.windowLocked(producer.ID(o.Producer))
	unsynced := s.commit && end > s.durable
	if unsynced && !o.Async {
		_ = s.awaitAndUnlock(end) // the caller learns of a failed sync from WaitDurable
		return remembered, err
	}
	if unsynced {
		s.group.ask()
	}
	s.mu.Unlock()
	return remembered, err
}

// windowLocked returns how many unacknowledged batches a producer may have. The limit is the number of batches that the
// stream remembers in order to recognize a resent batch. A raised limit applies only once it is saved in the producers
// file, because recovery, backups and migrations read the limit from that file.
func (s *Stream) windowLocked(id producer.ID) int {
	if slices.Contains(s.savedWide, id) && slices.Contains(s.producers.Wide(), id) {
		return producer.WideWindow
	}
	return s.producers.LastingWindow()
}

// entriesOf returns the deduplication entry (number, count and checksum) of each batch. It appends to entries[:0].
func (s *Stream) entriesOf(entries []producer.Entry, recs []byte, counts []uint32, o *AppendOptions) []producer.Entry {
	width, from := s.view.width, s.summedFrom()
	s.view.schema.ClearPadding(recs)
	entries = slices.Grow(entries[:0], len(counts))[:len(counts)]
	for i, count := range counts {
		size := int(count) * width
		e := &entries[i]
		e.ID = producer.ID(o.Producer)
		e.Batch = producer.Batch{Number: o.Number + uint64(i), Count: uint64(count)}
		e.Sum = producer.Sum(recs[:size], width, from)
		recs = recs[size:]
	}
	return entries
}

// appendRunsLocked appends batches until the first failure, and returns the sequence number after the stored batches.
// The caller holds mu, which is released while waiting for room.
func (s *Stream) appendRunsLocked(recs []byte, entries []producer.Entry,
	stored func(first Seq, repeated bool)) (end uint64, _ error) {
	for len(entries) > 0 {
		n, records := s.nextRun(entries)
		run := numberedBatch{entries: entries[:n]}
		size := records * s.view.width
		first, last, err := s.appendGuardedLocked(anySeq, recs[:size], &run)
		if err != nil {
			return end, err
		}
		for i := range run.entries {
			stored(Seq(first), run.repeated)
			first += run.entries[i].Count
		}
		end = max(end, last)
		recs, entries = recs[size:], entries[n:]
		if s.commit && len(entries) > 0 { // request a sync, in case the next batch needs the WAL file that it frees
			s.group.ask()
		}
	}
	return end, nil
}

// nextRun counts the leading batches that can be appended together (a "run"), and their records. A run's records are
// one WAL frame, so a crash keeps all of its batches or none. The caller holds mu.
func (s *Stream) nextRun(entries []producer.Entry) (n, records int) {
	records = int(entries[0].Count)
	m := s.active
	// Take only one batch if the append might wait for a new segment or an Alter. Waiting releases mu. Meanwhile, the
	// producer could resend on another connection, and a longer run would then be partly stored already.
	if m == nil || m.n == 0 || s.altering {
		return 1, records
	}
	// Append a repeated or refused batch by itself, because appendLocked checks only the first batch of a run.
	if _, again, _, err := s.producers.Check(entries[0]); again || err != nil {
		return 1, records
	}
	// End the run before it overflows the active segment, because it would then wait for a new segment. The room is
	// measured in WAL bytes, which avoids a division per batch. Each free record slot has room for a record and a frame
	// header. The run needs one slot per record, plus a frame that lists its batches.
	each := s.width + journal.FrameSize
	free := int64(m.limit-m.n)*int64(each) - journal.FrameSize
	for n = 1; n < len(entries); n++ {
		more := records + int(entries[n].Count)
		if int64(more)*int64(each)+int64(n+1)*producer.EntrySize > free {
			break
		}
		records = more
	}
	return n, records
}
