package backup

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/savedkeys"
)

// keys copies the unique keys that retention saves when it drops a segment, so that duplicates are still detected. Call
// it after copying the segments, so that it also copies the keys of any segment that was dropped in the meantime.
func (b *backup) keys(end uint64) error {
	from := savedkeys.Place{FS: b.fsys, Dir: b.dir, Stream: b.id}
	to := savedkeys.Place{FS: b.fsys, Dir: b.dest, Stream: b.id}
	var keys *savedkeys.File
	var damage, failure error
	err := from.Visit(func(f *savedkeys.File) error {
		keys = f
		f.Cut(end)
		if f.IsOld() { // the old format has all keys in keys.json, so there are no other files to copy
			return nil
		}
		damage, failure = to.FetchAll(f, from.Send)
		return damage
	})
	if failure != nil || !errors.Is(err, damage) {
		return cmp.Or(failure, err)
	}
	if keys.Unreadable {
		damage = &disk.CorruptError{Path: filepath.Join(b.dir, metafile.KeysFile), Offset: -1, Detail: "unreadable"}
	}
	if damage != nil {
		b.damaged = append(b.damaged, fmt.Errorf("saved keys are not in the copy: %w", damage))
	}
	if keys.Damaged {
		if old, err := to.Read(); err != nil || keys.HasLostKeysOf(old) {
			return err
		}
	}
	return to.Commit(keys)
}
