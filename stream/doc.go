// Package stream is Ledger's storage engine. A stream is a directory of fixed-width records with one schema. It has one
// writer and any number of readers, which may be in other processes.
//
//	s, err := stream.Create("data/fills", stream.Options{Schema: shapes.FillSchema()})
//	fills, err := stream.Bind[shapes.Fill](s)
//	first, end, err := fills.Append(batch) // returns when the batch is on disk
//
// The program in examples/engine continues with a restart, a scan, retention and verification. Package
// [example.com/ledger/store] adds strings, times, producers and queries, and moves to a server unchanged. Use stream
// directly for the lowest latency, or to read columns in place.
//
// # The names that matter
//
//   - [Create] and [Open] return a [Stream], the writer. Its methods are safe for concurrent use.
//   - [Options] choose the schema, the capacity of a segment and the [Durability].
//   - [Bind] appends and reads records as Go structs. [Stream.Append] takes encoded records.
//   - [Stream.Snapshot] returns a [Snapshot], a frozen view. [Snapshot.Range] and [Snapshot.TimeRange] scan it.
//   - A [Batch] is one step of a scan. [Batch.Segment] gives access to its columns.
//   - [Stream.Tail] follows new records. [Consume] also keeps the reader's position on disk.
//   - [OpenReader] reads beside the writer, without a lock or write access.
//   - [Stream.Retain] drops old segments.
//   - [Backup] copies a live stream. [example.com/ledger/store/local.Backup] copies all streams of a directory.
//   - [Alter] changes the settings.
//
// # Append
//
// Records that are not yet sealed exist twice: as rows in memory, in the active segment, and as checksummed frames in
// a write-ahead log (WAL). File names and the API call a WAL file a "journal". Each unsealed segment has its own WAL
// file, from a ring of preallocated files.
//
// Under the stream's mutex, an append assigns the next sequence numbers, copies the batch to the active segment, and
// writes a frame to the WAL. A batch that crosses the end of a segment has a frame in each segment's WAL file. The
// stream's [Durability] decides what happens before the append returns:
//
//	Mode    Append returns when               A power cut can take
//	Commit  an fdatasync covers the frame     no acknowledged record
//	Sealed  the frame is in the page cache    the records that are not sealed yet
//	Os      the frame is in the page cache    whatever the system has not written, sealed files included
//
// Killing the process loses no acknowledged record in any mode. [Stream.Sync] and [Stream.Close] make all records
// durable in every mode, including those in files that were sealed without a sync.
//
// Invariants: sequence numbers are dense, and a batch is appended whole or not at all, also in a power cut.
// Readers see whole batches, and on a Commit stream only durable
// ones. [Cursors] reports how far records are appended, visible and durable.
//
// # Group commit
//
// A sync takes far longer than the rest of an append, so concurrent Commit appends share syncs. An append that finds
// no sync running becomes the leader. The leader notes the end of the stream, releases the mutex, syncs the WAL, and
// then wakes the appends whose records lie below that end. Appends that arrive meanwhile write their frames and wait,
// and the first of them leads the next sync.
//
// Invariants: at most one group sync runs at a time, and it acknowledges only frames that were written before it
// began. A failed write or sync is never retried, because the kernel may have discarded the dirty pages. The stream is
// then poisoned: appends return [ErrPoisoned] until the stream is opened again.
//
// # Sealing
//
// When the active segment is full, the stream rolls: appends continue in a new segment with the next WAL file. A
// background goroutine transposes the full segment into columns, and writes them to a temporary file. It then syncs the
// file, renames it, and syncs the directory. An Os stream omits both syncs, unless it has a sync interval or the segment
// has durable records. From then on, readers mmap the file; package [example.com/ledger/segment] describes it. If
// sealing falls so far behind that no WAL file is free, appends block.
//
// A full segment is sealed at once, because waiting for the next append could leave a Sealed stream unsynced overnight.
// While one file is written, another goroutine encodes the next, which makes unsynced appends a fifth faster.
//
// Invariants: segments are sealed in order, and a file never changes after it has its name. A WAL file is reused only
// after its segment is sealed. So a roll has no crash window: each durable record is always in a WAL file, in a sealed
// file, or in both.
//
// # Recovery
//
// [Open] reads the headers of the sealed files, and replays each WAL file up to its last valid frame. It skips records
// that are sealed already, and discards a batch whose last frame is missing.
// On a Sealed or Os stream, a segment ends early so that a batch fits into the next one. Only a batch that is larger
// than a segment is divided, and its segments are sealed after the whole batch is synced.
//
// After a clean Close, Open reads only the newest WAL file's frames, and verifies the newest sealed files. If it finds
// anything amiss, or if the stream has producers, it reads all WAL files that may have records.
//
// Each frame also says how far the stream had been synced when the frame was written. That distinguishes a torn write
// from corruption. If the valid frames end below the synced position, Open returns [ErrCorrupt] with the missing range,
// and changes nothing; [example.com/ledger/verify.Repair] handles that case.
//
// Invariants: a synced record is never dropped in silence, and a crash during recovery leads to the same recovery
// again. If a power cut has taken records that a consumer had read, the consumer receives [ErrRewound].
//
// docs/spec/format.md specifies every byte, and docs/reference/guarantees.md lists each promise with its test.
//
// # Reading the source
//
// The engine is these files, in this order:
//
//  1. options.go and stream.go: the settings, and the state that all handles of a writer share.
//  2. append.go, ring.go and group.go: an append, the WAL files, and the group commit.
//  3. seal.go and version.go: a full segment becomes a file, and the new list of segments is published.
//  4. snapshot.go, parts.go and batch.go: reading.
//  5. open.go, dirstate.go, recover.go, rebuild.go and close.go: the life of a writer.
//  6. reader.go, tail.go and tail_reader.go: reading beside the writer.
//  7. producer.go, consumer.go and retain.go: repeated batches, positions and retention.
//
// The rest is optional. jobs.go lists the background jobs, each of which is a type of its own, and attachments.go
// has the hooks for buckets and tamper evidence. replica.go serves a cluster. backups.go has only the entries to
// package internal/backup.
//
// # Plumbing
//
// Programs need not use these names, which are exported for Ledger's other packages: [Internal], [Replica] and its
// functions, [Action], [Evidence], [Tier], [Remote], [RemoteView], [TierRequestTimes] and [Part].
package stream
