package stream

import (
	"path/filepath"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/metafile"
)

// keepValues returns the dictionary that replaces old in the backup. If the stream has lost values,
// old may be their only copy, so it is merged in, and quarantined if some values do not fit.
func (b *backup) keepValues(content, old []byte) ([]byte, error) {
	id := metafile.FormatID(b.info.ID)
	if metafile.CheckSidecar(metafile.DictionaryFile, old, id) != nil || metafile.DictionaryCovers(content, old) {
		return content, nil
	}
	if merged, _, _ := metafile.MergeDictionaries(content, old); merged != nil { // on failure, old is quarantined
		content = merged
	}
	if metafile.DictionaryCovers(content, old) {
		return content, nil
	}
	// Copied, not moved: a crash before the replacement must not leave the backup without a dictionary.
	if _, err := streamdir.CopyAside(b.fsys, b.dest, metafile.DictionaryFile, old); err != nil {
		return nil, err
	}
	return content, disk.SyncNames(b.fsys, filepath.Join(b.dest, metafile.Quarantine))
}
