package streamdir

import (
	"slices"

	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/segment"
)

// The kinds of file whose names have a number. Any other kind is the name of its file or folder.
const (
	KindSegment = "segment"
	KindJournal = "journal"
	KindBase    = "base"
	KindKeyRun  = "run of keys"
)

var fixedNames = append([]string{metafile.StreamFile, metafile.Removed, metafile.DropsFile, metafile.CursorFile,
	metafile.Reserve, metafile.ProducersFile, metafile.MigrationFile, metafile.SchemasFile}, metafile.Sidecars...)

// Kinds lists all that a stream keeps in its directory. TestEveryKindOfFile holds each to the same rules.
func Kinds() []string {
	return slices.Concat([]string{KindSegment, KindJournal, KindBase, KindKeyRun}, fixedNames, metafile.StreamFolders)
}

// KindOf returns the kind of a finished file at the top of a stream's directory, or "" if it is not the stream's.
func KindOf(name string) string {
	if _, ok := segment.ParseName(name); ok {
		return KindSegment
	}
	if _, ok := journal.ParseName(name); ok {
		return KindJournal
	}
	if basefile.IsName(name) {
		return KindBase
	}
	if metafile.IsKeyRun(name) {
		return KindKeyRun
	}
	if slices.Contains(fixedNames, name) {
		return name
	}
	return ""
}
