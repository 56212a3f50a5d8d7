package dictionary

import (
	"os"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI's methods are documented at the functions that they call.
type internalAPI struct{}

func (internalAPI) Decode(path string, b []byte, id [16]byte) (*Dictionary, error) {
	return decode(path, b, id)
}

func (internalAPI) Replicate(d *Dictionary, field string, texts []string, highest uint64, sizeMax int64,
	details []Entry) (numbers, changed []uint64, err error) {
	return d.replicate(field, texts, highest, sizeMax, details)
}

func (internalAPI) OpenOnDemand(dir string, id [16]byte, previous *Dictionary) (*Dictionary, error) {
	return openOnDemand(dir, id, previous)
}

func (internalAPI) Mirror(fsys disk.FS, d *Dictionary, field string, codes []uint64, dir string, id [16]byte) error {
	return mirror(fsys, d, d.OriginalName(field), codes, dir, id)
}

func (internalAPI) Size(dir string, onDisk int64) int64 { return size(dir, onDisk) }

func (internalAPI) Largest(dirs []string) (index int, file os.FileInfo, uneven bool) {
	return largest(dirs)
}

func (internalAPI) JSONSize(d *Dictionary) int64 { return metafile.DictionarySize(d.t) }

func (internalAPI) LoadAll(d *Dictionary) error { return d.t.Load() }

func (internalAPI) JSON(d *Dictionary) ([]byte, error) { return metafile.EncodeDictionaryJSON(d.t) }
