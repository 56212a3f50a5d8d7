package dictionary

import (
	"cmp"
	"fmt"

	"example.com/ledger/internal/access"
	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
)

// A writer keeps the directory that it has locked, even if a restored copy takes over the path. That copy has the
// same ID, but its dictionary may give the same codes to other strings.

// Of returns the dictionary of a stream that this program has open. It stays with the stream if the directory is moved
// or replaced, but a new string may then fail with stream.ErrStreamChanged.
func Of(s *stream.Stream) (*Dictionary, error) {
	info, locked := s.Info(), stream.Internal(access.Key{}).FS(s)
	d, err := Load(info.Dir, info.ID)
	if disk.Moved(locked) {
		d, err = load(locked, info.Dir, info.ID)
	}
	if err != nil {
		return nil, err
	}
	d.locked = locked
	return d.WithVersions(info.History), nil
}

// Pin makes a dictionary that was read by its path save through a writer's file system. It fails if that path has led
// to another directory.
func (internalAPI) Pin(d *Dictionary, locked disk.FS) error {
	d.locked = locked
	return d.checkInPlace()
}

func (d *Dictionary) fs() disk.FS { return cmp.Or(d.locked, disk.OS()) }

// checkInPlace follows whatever was read by the path.
func (d *Dictionary) checkInPlace() error {
	if disk.Moved(d.locked) {
		return fmt.Errorf("%w: %s was moved or replaced under its writer; open the stream again to add strings",
			stream.ErrStreamChanged, d.dir)
	}
	return nil
}
