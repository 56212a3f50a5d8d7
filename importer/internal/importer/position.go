package importer

import (
	"cmp"
	"encoding/hex"
	"errors"
	"path/filepath"
	"slices"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/jsonfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// PositionFile is the name of the file, next to the stream, that says how far each
// import has come.
const PositionFile = metafile.ImportsFile

// A position says how far the import of one file has come. On disk it always
// means this:
//
//   - the first Done records of the file are in the stream, durably;
//   - if any more of them are, they are the records from Next on, in their
//     order, with no other record between.
//
// The second holds because whoever imports holds the stream's lock from before
// the position is written until it dies, and writes a new position before it
// appends at another place. So whoever goes on compares the file's records with
// the stream's from Next on: the first that isn't there was not appended, nor
// was any after it.
type position = metafile.Import

var errCut = errors.New("the stream was restored without the end of this import: " +
	"--dedupe appends the missing rows, --again appends all of them")

// wasCut reports whether a restore lost records of an import. p may be nil.
func wasCut(p *position) bool { return p != nil && p.Next == metafile.ImportCut }

// positions are all of a stream.
type positions struct {
	Version int        `json:"version"`
	Stream  string     `json:"stream"` // its id
	Imports []position `json:"imports"`

	fsys   disk.FS // of the stream's writer; nil if there is only the path
	dir    string
	claims map[string][]source.Folder // by content ID: the partition of the input that has it in this run
}

func loadPositions(dir string, id [16]byte) (*positions, error) {
	p := &positions{Version: 1, Stream: hex.EncodeToString(id[:]), dir: dir}
	var f positions
	ok, err := jsonfile.Read(dir, PositionFile, &f)
	switch {
	case err != nil || !ok:
		return p, err
	case f.Stream != p.Stream:
		return nil, &stream.CorruptError{Path: filepath.Join(dir, PositionFile), Offset: -1,
			Field: "stream", Detail: "the positions of another stream"}
	}
	p.Imports = f.Imports
	return p, nil
}

// find returns the position of the file with that content, nil if it was never
// imported.
func (p *positions) find(sum string) *position {
	i := slices.IndexFunc(p.Imports, func(x position) bool { return x.Sum == sum })
	if i < 0 {
		return nil
	}
	return &p.Imports[i]
}

// put replaces the position of x's file, on disk.
func (p *positions) put(x position) error {
	p.set(x)
	return p.save()
}

// set replaces the position of x's file, in memory.
func (p *positions) set(x position) {
	if old := p.find(x.Sum); old != nil {
		*old = x
	} else {
		p.Imports = append(p.Imports, x)
	}
}

func (p *positions) save() error {
	return jsonfile.WriteOn(cmp.Or(p.fsys, disk.OS()), p.dir, PositionFile, p)
}
