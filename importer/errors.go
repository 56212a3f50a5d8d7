package importer

import (
	engine "example.com/ledger/importer/internal/importer"
	"example.com/ledger/importer/internal/infer"
)

var (
	// ErrUndecided means that an import without a preset has stored nothing, because its files do not decide how they
	// are to be read. The message names the options to add.
	ErrUndecided = infer.ErrUndecided
	// ErrOverlap means that a file has rows that the stream or an earlier file has too. Set Dedupe to leave
	// them out, or Again to append them.
	ErrOverlap = engine.ErrOverlap
	// ErrConflict means that Dedupe met a row with a known key but other values. Rejects takes such rows.
	ErrConflict = engine.ErrConflict
	// ErrRemoved means that Dedupe met a row that a compacted stream lacks, but may have had. Rejects takes such
	// rows, and Again appends them.
	ErrRemoved = engine.ErrRemoved
)
