package partition

import (
	"errors"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// A template is what a new partition inherits from the existing ones.
type template struct {
	info       stream.Info
	consumers  []stream.ConsumerInfo
	dictionary []byte // nil if there is none
	strings    metafile.Strings
}

// CreateLike creates an empty partition in dir, as Grow would beside the partition in like. It is for Ledger's own
// packages, and not part of the supported API.
func CreateLike(dir, like string) error {
	t, err := readTemplate([]string{like})
	if err != nil {
		return err
	}
	return t.create(dir)
}

// readTemplate reads the first of some partitions. If it has no tier, that of another one is used:
// with retention and without a tier, the new partition would delete records instead of archiving them.
func readTemplate(dirs []string) (t template, err error) {
	for p := 0; p < len(dirs) && t.info.Tier == ""; p++ {
		r, err := stream.OpenReader(dirs[p])
		if err != nil {
			return t, err
		}
		if p == 0 {
			t.info = r.Info()
			t.consumers, err = r.Consumers()
		}
		t.info.Tier = r.Info().Tier
		if err := errors.Join(err, r.Close()); err != nil {
			return t, err
		}
	}
	t.strings, err = streamdir.ReadStrings(disk.OS(), t.info.Dir)
	if err != nil {
		return t, err
	}
	t.dictionary, err = readDictionary(t.info)
	return t, err
}

// create creates an empty partition in dir.
func (t template) create(dir string) error {
	i := t.info
	err := createOne(dir, stream.Options{Schema: i.Schema, Capacity: i.Capacity, Durability: i.Durability,
		Layout: i.Layout, SyncEvery: i.SyncEvery, Backlog: i.Backlog, Journals: i.Journals, AppendTime: i.AppendTime,
		History: i.History, Meanings: i.Meanings})
	if err != nil {
		return err
	}
	created, err := stream.Alter(dir, stream.Change{Retention: &i.Retention, Tier: &i.Tier}, stream.OpenOptions{})
	if err != nil {
		return err
	}
	for _, old := range t.consumers {
		if old.Hold == 0 {
			continue
		}
		c, err := stream.OpenConsumer(dir, old.Name)
		if err == nil {
			err = c.Hold(old.Hold)
		}
		if err != nil {
			return err
		}
	}
	if err := (index.Place{FS: disk.OS(), Dir: dir}).Inherit(i.Dir); err != nil {
		return err
	}
	id := metafile.FormatID(created.ID)
	if err := t.copyDictionary(dir, id); err != nil {
		return err
	}
	return streamdir.AddStrings(disk.OS(), dir, id, t.strings)
}

func (t template) copyDictionary(dir, id string) error {
	if t.dictionary == nil {
		return nil
	}
	path := filepath.Join(dir, metafile.DictionaryFile)
	b, err := metafile.CopyDictionary(path, t.dictionary, id)
	if err != nil {
		return err
	}
	return disk.Replace(disk.OS(), path, disk.Content(b))
}
