package backup

import (
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// readDictionary returns the stream's dictionary file, or nil. A missing dictionary is reported as damage, except in a
// replica, whose backup gets the dictionary from the cluster's log.
func (b *backup) readDictionary() (content []byte, err error) {
	b.strings, err = streamdir.ReadStrings(b.fsys, b.dir)
	if err != nil {
		return nil, err
	}
	content, err = readSidecar(b.fsys, b.dir, metafile.DictionaryFile)
	if lost := streamdir.MissingDictionary(b.dir, b.strings); content == nil && lost != nil && b.o.Replica == nil {
		b.damaged = append(b.damaged, lost)
	}
	return content, err
}

// keepValues merges the backup's dictionary (old) into the stream's dictionary (content), and returns the result. If
// the stream has lost values, the backup may have their only copy. If some cannot be merged, old is quarantined. If old
// is itself corrupt or belongs to another stream, it is neither merged nor quarantined.
func (b *backup) keepValues(content, old []byte) ([]byte, error) {
	id := b.info.ID
	if metafile.CheckSidecar(metafile.DictionaryFile, old, id) != nil || metafile.DictionaryCovers(content, old) {
		return content, nil
	}
	if merged, _, _ := metafile.MergeDictionaries(content, old); merged != nil { // a failed merge is handled below
		content = merged
	}
	if metafile.DictionaryCovers(content, old) {
		return content, nil
	}
	// Quarantine a copy: if the file were moved, a crash before it is replaced would leave the backup no dictionary.
	if _, err := streamdir.CopyAside(b.fsys, b.dest, metafile.DictionaryFile, old); err != nil {
		return nil, err
	}
	return content, disk.SyncNames(b.fsys, filepath.Join(b.dest, metafile.Quarantine))
}
