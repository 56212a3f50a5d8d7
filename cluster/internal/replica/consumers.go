package replica

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

const consumerSuffix = ".json"

// ConsumerFile is a consumer of the stream with that id as its file has it.
func ConsumerFile(id string, c state.Consumer) metafile.Consumer {
	return metafile.Consumer{ID: id, Name: c.Name, Position: c.Position, Lineage: c.Lineage, Hold: c.Hold,
		Moves: c.Moves, At: time.Unix(0, c.At).UTC(), Horizon: c.Horizon}
}

// ReadMoves returns how often a consumer of the stream in dir was reset. A replay numbers its takeovers by that.
func ReadMoves(fsys disk.FS, dir, name string) (uint64, error) {
	path := filepath.Join(dir, metafile.Consumers, name+consumerSuffix)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if err != nil {
		return 0, err
	}
	c, err := metafile.DecodeConsumer(path, b)
	return c.Moves, err
}

// ShowConsumers makes the files of a stream's consumers those of the log's, for whoever lists them
// in the directory, and for retention. They aren't synced: each start writes them again.
func (s *Store) ShowConsumers(number uint32, id string, all []state.Consumer) error {
	st := s.Stream(number)
	if st == nil {
		return nil
	}
	folder := filepath.Join(st.Info().Dir, metafile.Consumers)
	if err := s.fsys.Mkdir(folder); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	for _, c := range all {
		b, err := ConsumerFile(id, c).Encode()
		path := filepath.Join(folder, c.Name+consumerSuffix)
		if err == nil {
			err = disk.Make(s.fsys, path+disk.TempSuffix, false, disk.Content(b))
		}
		if err == nil {
			err = s.fsys.Rename(path+disk.TempSuffix, path)
		}
		if err != nil {
			return err
		}
	}
	entries, err := s.fsys.ReadDir(folder)
	if err != nil {
		return err
	}
	for _, e := range entries {
		name, ok := strings.CutSuffix(e.Name, consumerSuffix)
		if ok && !slices.ContainsFunc(all, func(c state.Consumer) bool { return c.Name == name }) {
			if err := s.fsys.Remove(filepath.Join(folder, e.Name)); err != nil {
				return err
			}
		}
	}
	return nil
}
