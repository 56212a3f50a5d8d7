package streamdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// ConsumerSuffix ends the name of a consumer's file.
const ConsumerSuffix = ".json"

// ConsumerNames returns the names of the consumers that have a file in the stream in dir.
func ConsumerNames(fsys disk.FS, dir string) (names []string, _ error) {
	entries, err := fsys.ReadDir(filepath.Join(dir, metafile.Consumers))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		name, ok := strings.CutSuffix(e.Name, ConsumerSuffix)
		if ok && e.Regular && metafile.CheckName(name) == nil {
			names = append(names, name)
		}
	}
	return names, err
}

// ReadConsumer reads the file of a consumer of the stream in dir, whose ID is id.
func ReadConsumer(fsys disk.FS, dir, id, name string) (metafile.Consumer, error) {
	path := filepath.Join(dir, metafile.Consumers, name+ConsumerSuffix)
	m, err := ReadConsumerFile(fsys, path)
	if err == nil && (m.ID != id || m.Name != name) {
		err = &disk.CorruptError{Path: path, Offset: -1, Detail: "of another stream or consumer"}
	}
	return m, err
}

// ReadConsumerFile reads the file of any consumer of any stream.
func ReadConsumerFile(fsys disk.FS, path string) (metafile.Consumer, error) {
	b, err := Read(fsys, path, SmallMax)
	if err != nil {
		return metafile.Consumer{}, err
	}
	return metafile.DecodeConsumer(path, b)
}

// CheckConsumerSpelling returns ErrConsumerName if path leads to the file of a consumer with another name.
func CheckConsumerSpelling(fsys disk.FS, path string) error {
	if err := disk.CheckSpelling(fsys, path); err != nil {
		return fmt.Errorf("%w: %w", ErrConsumerName, err)
	}
	return nil
}

// ReadConsumers reads all consumers of the stream in dir, in the order of their names, and with their positions after
// the stream's lineages. It leaves out the consumers that cannot be read, and returns their errors.
func ReadConsumers(fsys disk.FS, dir, id string, lineages []metafile.Lineage) (all []metafile.Consumer, _ error) {
	names, err := ConsumerNames(fsys, dir)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, name := range names {
		m, err := ReadConsumer(fsys, dir, id, name)
		if err == nil {
			all = append(all, m.After(lineages))
		} else if !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return all, errors.Join(errs...)
}

// ConsumerLockSuffix ends the name of the folder whose lock makes a consumer exclusive.
const ConsumerLockSuffix = ".lock"

// LockConsumer makes a consumer's name exclusive until the lock is closed.
func LockConsumer(fsys disk.FS, dir, name string) (io.Closer, error) {
	folder := filepath.Join(dir, metafile.Consumers, name+ConsumerLockSuffix)
	l, err := fsys.Lock(folder)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err = MakeConsumersFolder(fsys, dir); err == nil {
			err = disk.MakeDirs(fsys, folder)
		}
		if err != nil {
			return nil, err
		}
		l, err = fsys.Lock(folder)
	}
	if errors.Is(err, disk.ErrLocked) {
		return nil, fmt.Errorf("%w: %s", ErrConsumerBusy, name)
	}
	return l, err
}

// MakeConsumersFolder makes the folder of the consumers. A link there leads out of the stream,
// and is not followed.
func MakeConsumersFolder(fsys disk.FS, dir string) (string, error) {
	folder := filepath.Join(dir, metafile.Consumers)
	if err := disk.MakeDirs(fsys, folder); err != nil {
		return "", err
	}
	e, err := fsys.Stat(folder)
	if err == nil && !e.Dir {
		err = &disk.CorruptError{Path: folder, Offset: -1, Detail: "not a directory"}
	}
	return folder, err
}
