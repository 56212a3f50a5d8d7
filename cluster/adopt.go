package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/friend"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/internal/streamdir"
	"example.com/ledger/stream"
)

var (
	readInfo     = friend.Take[func(disk.FS, string) (stream.Info, error)]("stream.ReadInfo")
	adoptReplica = friend.Take[func(disk.FS, string) (info stream.Info, first, next uint64, producers []byte,
		err error)]("stream.AdoptReplica")
	consumersIn = friend.Take[func(disk.FS, string, [16]byte, uint64) ([]stream.ConsumerInfo, error)]("stream.Consumers")
)

// adopt makes the streams below root a new cluster's. If it fails it may be called again.
func adopt(fsys disk.FS, root string, to *state.State) error {
	names, err := streamsIn(fsys, root)
	if err != nil {
		return err
	}
	for _, name := range names { // before any is changed
		info, err := readInfo(fsys, filepath.Join(root, name))
		if err == nil {
			err = checkPolicy(info.Retention)
		}
		if err == nil && (info.Tier != "" || info.AppendTime) {
			err = fmt.Errorf("%w: a replicated stream has no bucket, and no times of appending", stream.ErrOption)
		}
		if err == nil {
			err = checkDictionary(fsys, info)
		}
		if err != nil {
			return fmt.Errorf("stream %s: %w", name, err)
		}
	}
	for _, name := range names {
		if err := adoptStream(fsys, filepath.Join(root, name), to); err != nil {
			return fmt.Errorf("stream %s: %w", name, err)
		}
	}
	return nil
}

// streamsIn returns the names of the streams below root.
func streamsIn(fsys disk.FS, root string) (names []string, err error) {
	entries, err := fsys.ReadDir(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if e.Dir && metafile.CheckName(e.Name) == nil {
			if _, err := fsys.Stat(filepath.Join(root, e.Name, metafile.StreamFile)); err == nil {
				names = append(names, e.Name)
			}
		}
	}
	return names, err
}

func adoptStream(fsys disk.FS, dir string, to *state.State) error {
	info, first, next, producers, err := adoptReplica(fsys, dir)
	if err != nil {
		return err
	}
	consumers, err := consumersIn(fsys, dir, info.ID, next)
	if err != nil {
		return err
	}
	a := state.Adopted{Definition: state.Definition{
		Name: filepath.Base(dir), ID: metafile.FormatID(info.ID), Schema: info.Schema,
		Capacity: info.Capacity, Layout: info.Layout.String(), First: first},
		CreatedAt: info.CreatedAt, Next: next, Retention: info.Retention, Producers: producers}
	for _, c := range consumers {
		a.Consumers = append(a.Consumers, state.Consumer{Name: c.Name, Position: uint64(c.Position.Seq),
			Lineage: c.Position.Lineage, Hold: c.Hold, At: c.At.UnixNano()})
	}
	slices.SortFunc(a.Consumers, func(a, b state.Consumer) int { return cmp.Compare(a.Name, b.Name) })
	for _, name := range []string{metafile.DictionaryFile, metafile.ImportsFile} {
		b, err := streamdir.Read(fsys, filepath.Join(dir, name), metafile.SidecarMax)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		a.Sidecars = append(a.Sidecars, state.Sidecar{Name: name, Content: b})
	}
	return to.Adopt(a)
}

// checkDictionary refuses a corrupt dictionary: once it is in the cluster's state, no repair reaches it.
func checkDictionary(fsys disk.FS, info stream.Info) error {
	path := filepath.Join(info.Dir, metafile.DictionaryFile)
	b, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		_, err = decodeTexts(path, b, info.ID)
	}
	return err
}
