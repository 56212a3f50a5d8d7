package months

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

const token = "secret"

// A site is a store in a directory, or at the address of a cluster.
type site struct {
	t         *testing.T
	drops     bool
	hasBucket bool
	dir       string
	db        *store.Store
	streams   map[string]*store.Stream
	views     report.LiveViews
}

func newSite(t *testing.T, drops bool) *site {
	s := &site{t: t, drops: drops, views: report.LiveViews{IsEager: true}}
	s.open(t.TempDir())
	t.Cleanup(func() { s.check(s.db.Close()) })
	return s
}

func (s *site) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// open continues in another directory.
func (s *site) open(dir string) {
	if s.db != nil {
		s.check(s.db.Close())
	}
	o := connect.Options{Stream: stream.OpenOptions{OnEvent: func(stream.Event) {}}, OnNote: func(string) {},
		Client: client.Options{Token: token, Logger: slog.New(slog.DiscardHandler)}}
	if s.hasBucket { // the test decides when to upload
		o.Stream.Tier = tier.Attend(tier.Options{})
	}
	s.dir, s.db, s.streams = dir, must(connect.Open(s.t.Context(), dir, o)), map[string]*store.Stream{}
}

func (s *site) stream(name string) *store.Stream {
	if s.streams[name] == nil {
		s.streams[name] = must(s.db.Open(s.t.Context(), name, store.OpenOptions{Write: true}))
	}
	return s.streams[name]
}

func appendTo[T any](s *site, name string, records []T) {
	typed := must(store.BindByName[T](s.stream(name)))
	for len(records) > 0 {
		n := min(len(records), capacity)
		must(typed.Append(s.t.Context(), records[:n]))
		records = records[n:]
	}
}

// retain returns how many segments it has dropped.
func (s *site) retain(name string, p retention.Policy) (segments int) {
	dropped, err := s.stream(name).Retain(eagerly(s.t.Context(), nil), p, false)
	s.check(err)
	for _, ofPartition := range dropped {
		segments += len(ofPartition)
	}
	return segments
}

// killInRetention continues with the files of a process that has stored its checkpoints, and dies before the drop.
func (s *site) killInRetention(name string, p retention.Policy) {
	image := s.t.TempDir()
	must(s.stream(name).Retain(s.t.Context(), retention.Policy{}, true)) // which waits for the seals
	s.copyFiles(image, func(string) bool { return true })
	s.retain(name, p)
	s.copyFiles(image, func(file string) bool { return file == metafile.StateFile })
	s.open(image)
}

func (s *site) copyFiles(to string, wanted func(file string) bool) {
	s.check(fs.WalkDir(os.DirFS(s.dir), ".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case e.IsDir() && e.Name() == metafile.Index: // which a job may be changing
			return fs.SkipDir
		case e.IsDir():
			err = os.MkdirAll(filepath.Join(to, path), 0o700)
		case e.Type().IsRegular() && wanted(e.Name()):
			var content []byte
			if content, err = os.ReadFile(filepath.Join(s.dir, path)); err == nil {
				err = os.WriteFile(filepath.Join(to, path), content, 0o600)
			}
		}
		if errors.Is(err, fs.ErrNotExist) { // a temporary file
			return nil
		}
		return err
	}))
}

func (s *site) backUpAndRestore() {
	backup, restored := filepath.Join(s.t.TempDir(), "backup"), filepath.Join(s.t.TempDir(), "restored")
	s.check(local.Backup(s.t.Context(), s.dir, backup, local.BackupOptions{}))
	s.check(dirbackup.Restore(s.t.Context(), backup, restored))
	s.open(restored)
}

// A question is a query of a stream.
type question struct {
	stream, query string
	args          report.Args
}

// ask returns the rows, also if some cells are empty.
func (s *site) ask(q question) *report.Table {
	s.t.Helper()
	table, err := s.stream(q.stream).Query(s.t.Context(), q.query, q.args)
	if table == nil {
		s.t.Fatalf("%v: %v", q, err)
	}
	return table
}
