package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// readConsumers returns the consumers' positions. They are read before the snapshot, so
// that none is beyond the copy's records. Those that can't be read are reported.
func (b *backup) readConsumers() (out []metafile.Consumer) {
	if b.o.Replica != nil {
		return b.o.Replica.Consumers
	}
	names, err := streamdir.ConsumerNames(b.fsys, b.dir)
	if err != nil {
		b.damaged = append(b.damaged, fmt.Errorf("the consumers are not in the copy: %w", err))
		b.consumersUnread = true
	}
	for _, name := range names {
		c, err := streamdir.ReadConsumer(b.fsys, b.dir, b.info.ID, name)
		if err == nil {
			out = append(out, c)
		} else if !errors.Is(err, fs.ErrNotExist) {
			b.damaged = append(b.damaged, fmt.Errorf("consumer %s is not in the copy: %w", name, err))
			b.consumersUnread = true
		}
	}
	return out
}

// consumers makes the copy's consumers those that were read: one that the stream has
// forgotten is forgotten there, too.
func (b *backup) consumers(list []metafile.Consumer, end uint64) error {
	folder := filepath.Join(b.dest, metafile.Consumers)
	old, err := b.fsys.ReadDir(folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(list) > 0 {
		if err := disk.MakeDirs(b.fsys, folder); err != nil {
			return err
		}
	}
	for _, e := range old { // first, as a new name may differ from one of these only in case
		name, isConsumer := strings.CutSuffix(e.Name, streamdir.ConsumerSuffix)
		kept := slices.ContainsFunc(list, func(c metafile.Consumer) bool { return c.Name == name })
		if e.Regular && isConsumer && !kept && !b.consumersUnread {
			if err := b.fsys.Remove(filepath.Join(folder, e.Name)); err != nil {
				return err
			}
		}
	}
	for _, c := range list {
		content, err := c.UpTo(end).Encode()
		if err != nil {
			return err
		}
		path := filepath.Join(folder, c.Name+streamdir.ConsumerSuffix)
		if err := streamdir.CheckConsumerSpelling(b.fsys, path); err != nil {
			return err
		}
		if now, err := streamdir.Read(b.fsys, path, streamdir.SmallMax); err == nil &&
			bytes.Equal(now, content) {
			continue
		}
		if err := streamdir.Replace(b.fsys, b.dest, filepath.Join(metafile.Consumers, filepath.Base(path)),
			disk.Content(content)); err != nil {
			return err
		}
	}
	return nil
}
