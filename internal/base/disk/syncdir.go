package disk

import (
	"os"
	"time"
)

// Syncing a directory takes a descriptor, and a sync that fails after names have changed is final for a writer.
// Three things keep a mere lack of descriptors from ending one: Replace opens the directory before it renames, a
// pinned directory falls back on the descriptor of its lock, and every other sync waits a while.

// A dirSync is a sync of a directory that has all it needs.
type dirSync struct {
	do      func() error
	release func()
}

// A syncPreparer is an FS of the host.
type syncPreparer interface {
	prepareSync(dir string) (dirSync, error)
}

// prepareSync returns what fsys.SyncDir(dir) does, with its descriptor open already.
func prepareSync(fsys FS, dir string) (dirSync, error) {
	if host, ok := fsys.(syncPreparer); ok {
		return host.prepareSync(dir)
	}
	return dirSync{do: func() error { return fsys.SyncDir(dir) }, release: func() {}}, nil
}

const (
	descriptorTries = 100
	descriptorPause = 20 * time.Millisecond
)

func syncDir(host syncPreparer, dir string) error {
	s, err := host.prepareSync(dir)
	for try := 1; try < descriptorTries && Exhausted(err); try++ {
		time.Sleep(descriptorPause)
		s, err = host.prepareSync(dir)
	}
	if err != nil {
		return err
	}
	defer s.release()
	return Classify(s.do())
}

func (o osFS) SyncDir(path string) error { return syncDir(o, path) }

func (p *pinnedFS) SyncDir(path string) error { return syncDir(p, path) }

func (p *pinnedFS) prepareSync(dir string) (s dirSync, err error) {
	ok, err := p.within(dir, func(root *os.Root, name string) error {
		d, err := root.Open(name)
		switch {
		case err == nil:
			s = syncThrough(d)
		case Exhausted(err) && name == "." && p.root != nil: // until Unpin, the lock is open
			s = dirSync{do: p.lock.sync, release: func() {}}
		default:
			return err
		}
		return nil
	})
	if !ok {
		return p.osFS.prepareSync(dir)
	}
	uncounted := s.do
	s.do = func() error {
		p.dirSyncs.Add(1)
		return named(uncounted(), dir)
	}
	return s, err
}

// syncThrough takes over an open directory.
func syncThrough(d *os.File) dirSync {
	return dirSync{
		do:      d.Sync,
		release: func() { _ = d.Close() }, // nothing was written through it
	}
}
