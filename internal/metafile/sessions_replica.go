package metafile

import (
	"math/bits"
	"slices"
)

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
