// Package host implements the operations of package store on open streams, once for embedded programs and for
// servers. Two interfaces keep apart what differs:
//
//   - A Holder keeps a stream open and lends its partitions. A Directory opens its writer on demand and keeps it. A
//     server closes idle streams, and checks roles and limits whenever it lends one.
//   - A Writer changes a partition. DirWriter does so in a directory, and package server has one for a cluster's node.
//
// An operation is a method in log.go that states its Need and works on the Part that it is lent. Buckets are reached
// through Tiering, so the package links no S3 client.
package host

import (
	"context"
	"io"
	"log/slog"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Need is what an operation does with a partition. A server maps it to a role.
type Need uint8

// The needs.
const (
	NeedRead    Need = iota // records, settings or evidence
	NeedImports             // the history of imports, which an import needs even if it may not read records
	NeedAppend              // the Part has a Writer
	NeedSign                // a checkpoint
	NeedVerify              // a check of all files
	NeedManage              // seal, compact or alter
	NeedRetain              // drop segments
)

// A Holder keeps one stream or set open for a Driver. Partitions are numbered from 0, and a plain stream is
// partition 0. Methods without a comment are those of store.Driver and store.Log.
type Holder interface {
	codeguard.Source
	Layout() partition.Layout
	Refresh(ctx context.Context) error
	ID(index int) [16]byte
	// Settings returns the newest settings that are known without opening the partition.
	Settings(index int) stream.Info
	// Acquire lends a partition in one version of the schema.
	Acquire(ctx context.Context, index int, version *schema.Schema, need Need) (Part, error)
	// Maintains reports whether Part.Maintain is allowed and takes no lock on the directory.
	Maintains() bool
	// CheckCodes returns codeguard.ErrChanged if rows with that guard must not be appended to a partition that is lent.
	CheckCodes(g *codeguard.Guard) error
	// CheckChange refuses a change of one partition that the holder's user may not make.
	CheckChange(index int, c stream.Change) error
	Consumer(index int, version *schema.Schema, name string) store.Consumer
	// Limit returns s within the holder's limits on scans and queries.
	Limit(s Source) report.Source

	// These concern all partitions at once, so each holder keeps other changes out in its own way.
	Dictionary(ctx context.Context, load Loader) (*dictionary.Dictionary, error)
	Intern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error)
	AlterSchema(ctx context.Context, d *Driver, c stream.Change) (store.Config, error)
	DeclareSides(ctx context.Context, d *Driver) error
	Grow(ctx context.Context, d *Driver, partitions int) error

	Close() error
}

// A Part is a partition while it is lent.
type Part interface {
	// Dir returns the directory, unless it holds another stream by now.
	Dir() (string, error)
	// Name is what the caller calls the partition.
	Name() string
	// View returns a view whose waits for a bucket end with ctx.
	View(ctx context.Context) (View, error)
	// Await returns when there may be something to read at next. spin is stream.ReadOptions.Spin; a server decides that
	// for all its clients.
	Await(ctx context.Context, next stream.Seq, spin bool) error
	// Complete adds to a description what only the holder knows.
	Complete(ctx context.Context, d *store.Description)
	Writer() Writer
	Maintain(ctx context.Context, f func(Maintainer) error) error
	evidencecall.Runner
	// Release ends the loan. After an error the caller must discard what it has read.
	Release() error
}

// Tiering connects streams to their buckets. Package tiering implements it.
type Tiering interface {
	// Serve is stream.OpenOptions.Tier for a writer that stays open and uploads.
	Serve(log *slog.Logger) func(*stream.Stream, stream.Tier) (stream.Tier, error)
	// Attend is the same for a writer that is opened for one operation.
	Attend() func(*stream.Stream, stream.Tier) (stream.Tier, error)
	// Remote returns the bucket of the stream in dir, which is not contacted until it is read. It ends with ctx.
	Remote(ctx context.Context, dir string) Remote
	// Confirm returns the part of a retention plan that the stream's bucket has.
	Confirm(ctx context.Context, dir string, plan []retention.Dropped) ([]retention.Dropped, error)
	// Removing is called before a stream or set is removed. record tells its bucket, before and afterwards.
	Removing(dir string) (record func(context.Context) error)
	// Spared withdraws that record, after a removal that has failed.
	Spared(ctx context.Context, dir string) error
}

// A Remote is a bucket that a reader has attached.
type Remote interface {
	stream.Remote
	io.Closer
}
