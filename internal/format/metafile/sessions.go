package metafile

import (
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"slices"
)

// Sessions lists the writers that appended to a stream, oldest first.
//
// A volume that is rolled back to a snapshot looks exactly as it did then, so no writer can notice it and begin a
// lineage. Only a reader that saw the lost records can. Each writer therefore draws a random ID, and a position
// carries the ID of the newest writer whose records the reader could see. After a rollback the list lacks that ID,
// or says that the next writer began below the position.
type Sessions []SessionStart

// A SessionStart says where a writer began.
type SessionStart struct {
	// ID is never 0. Its lower half is random. Its upper half follows from the previous session and From, so it
	// is the same for two writers that began in the same state of the directory.
	ID   uint64
	From uint64 // the first sequence number that the writer could assign
}

// The list fills the end of the cursors page: CRC-32C u32 of what follows, count u32, and per session ID u64 and
// From u64. A replica's list follows an empty one, which is all that release 7 reads: it would take a lagging node
// for a rewound one.
const (
	SessionsAt   = 256
	sessionsHead = 8
	sessionBytes = 16
	SessionsMax  = (CursorSize - SessionsAt - sessionsHead) / sessionBytes
)

// Begin returns the list with a session that begins at from. A last session without records is replaced, because
// no position names it.
func (s Sessions) Begin(from uint64, random uint32) Sessions {
	if len(s) > 0 && s[len(s)-1].From == from {
		s = s[:len(s)-1]
	}
	var previous uint64
	if len(s) > 0 {
		previous = s[len(s)-1].ID
	}
	state := binary.LittleEndian.AppendUint64(nil, previous)
	state = binary.LittleEndian.AppendUint64(state, from)
	id := uint64(crc32.Checksum(state, castagnoli))<<32 | uint64(random|1)

	forgotten := max(0, len(s)+1-SessionsMax)
	kept := slices.Clone(s[forgotten:])
	return append(kept, SessionStart{ID: id, From: from})
}

// Newest returns the ID of the last session that wrote a record below end, or 0 if none is listed.
func (s Sessions) Newest(end uint64) uint64 {
	for _, session := range slices.Backward(s) {
		if session.From < end {
			return session.ID
		}
	}
	return 0
}

// Rewound reports whether a reader that came to next, with the records of the session id, has read sequence
// numbers that were reused, and from which one on. That is 0 if the list does not tell.
func (s Sessions) Rewound(id, next uint64) (to uint64, ok bool) {
	if id == 0 || len(s) == 0 {
		return next, false
	}
	if s.OfReplica() {
		return s.replicaRewound(id, next)
	}
	// The sessions from this index on are not part of the reader's history.
	foreign := slices.IndexFunc(s, func(x SessionStart) bool { return x.ID>>32 == id>>32 })
	if foreign < 0 {
		forgotten := next <= s[0].From
		return 0, !forgotten
	}
	if s[foreign].ID == id {
		foreign++
	}
	to = next
	for _, session := range s[foreign:] {
		to = min(to, session.From)
	}
	return to, to < next
}

// Encode returns the bytes of the cursors page from SessionsAt on. An empty list is all zeros.
func (s Sessions) Encode() []byte {
	all := make([]byte, CursorSize-SessionsAt)
	if len(s) == 0 {
		return all
	}
	b := all
	if s.OfReplica() {
		b = b[sessionsHead:]
	}
	binary.LittleEndian.PutUint32(b[4:], uint32(len(s)))
	for i, session := range s {
		entry := b[sessionsHead+i*sessionBytes:]
		binary.LittleEndian.PutUint64(entry, session.ID)
		binary.LittleEndian.PutUint64(entry[8:], session.From)
	}
	end := sessionsHead + len(s)*sessionBytes
	binary.LittleEndian.PutUint32(b, crc32.Checksum(b[4:end], castagnoli))
	return all
}

// DecodeSessions reads the list in the cursors page of the stream id. ok is false if the list is damaged, or is
// being written.
func DecodeSessions(page []byte, id [16]byte) (s Sessions, ok bool) {
	if _, _, own := PeekCursors(page, id); !own || len(page) != CursorSize {
		return nil, true
	}
	b := page[SessionsAt:]
	if binary.LittleEndian.Uint64(b) == 0 {
		b = b[sessionsHead:]
	}
	count := binary.LittleEndian.Uint32(b[4:])
	if count == 0 || count > SessionsMax {
		return nil, count == 0
	}
	end := sessionsHead + int(count)*sessionBytes
	if binary.LittleEndian.Uint32(b) != crc32.Checksum(b[4:end], castagnoli) {
		return nil, false
	}
	for entry := range slices.Chunk(b[sessionsHead:end], sessionBytes) {
		s = append(s, SessionStart{ID: binary.LittleEndian.Uint64(entry), From: binary.LittleEndian.Uint64(entry[8:])})
	}
	return s, true
}

// A replica's sessions are the terms in which leaders appended to it. A node may lag, so an ID that it does not list
// proves no rollback. These IDs are therefore ordered: each is a time with its bits reversed. That makes it even,
// unlike the ID of any other writer, and keeps the upper halves apart.

// replicaSessionsMax is below SessionsMax, because a cluster's checkpoint has the list of every stream.
const replicaSessionsMax = 64

// BeginAt is Begin for a replica. clock is the time of the log, in Unix nanoseconds.
func (s Sessions) BeginAt(from uint64, clock int64) Sessions {
	at := max(uint64(max(clock, 0)), bits.Reverse64(s.Last())+1)
	kept := slices.Clone(s[max(0, len(s)+1-replicaSessionsMax):])
	return append(kept, SessionStart{ID: bits.Reverse64(at), From: from})
}

// Last returns the ID of the newest session, or 0.
func (s Sessions) Last() uint64 {
	if len(s) == 0 {
		return 0
	}
	return s[len(s)-1].ID
}

// OfReplica reports whether BeginAt has made the list.
func (s Sessions) OfReplica() bool { return len(s) > 0 && s.Last()&1 == 0 }

// replicaRewound is Rewound: a reader cannot have read the records of a session that began after its own.
func (s Sessions) replicaRewound(id, next uint64) (to uint64, ok bool) {
	for _, session := range s {
		if bits.Reverse64(session.ID) > bits.Reverse64(id) {
			return min(next, session.From), session.From < next
		}
	}
	return next, false
}
