package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/importer"
	"example.com/ledger/internal/base/disk"
)

// A session's sequence number says that the reports below it are stored, but not where. So each session also keeps a
// mark of the stream, and the program refuses a stream that has not reached it: one on a volume that is not mounted, on
// a server with an empty directory, or from an older backup.

// markBlock is the size of a sector, which a power loss does not tear. A mark is padded to a multiple of it.
const markBlock = 512

// A markKeeper writes the markFile of a session.
type markKeeper struct {
	dir    sessionDir
	stream string // of the last mark that it has written
	size   int
}

// save is called for each batch, so it overwrites the file without a sync. A mark that a power loss has set back still
// holds, only less strictly.
func (k *markKeeper) save(mark importer.LiveMark) error {
	content, err := json.Marshal(mark)
	if err != nil {
		return err
	}
	content = append(content, bytes.Repeat([]byte(" "), markBlock-len(content)%markBlock)...)
	if mark.Stream == k.stream && len(content) == k.size && k.size == markBlock {
		if file, err := os.OpenFile(k.dir.path(markFile), os.O_WRONLY, 0); err == nil {
			_, err = file.Write(content)
			return errors.Join(err, file.Close())
		}
	}
	k.stream, k.size = mark.Stream, len(content)
	return disk.Replace(disk.OS(), k.dir.path(markFile), disk.Content(content))
}

// saveMarks gives the sessions of a batch the stream's mark, before their numbers advance.
func (q *queue) saveMarks(batch []item) error {
	var done []*session
	for _, it := range batch {
		if it.text == nil || slices.Contains(done, it.session) {
			continue
		}
		done = append(done, it.session)
		if err := it.session.marks.save(q.live.Mark()); err != nil {
			return err
		}
	}
	return nil
}

// openLive opens a stream that has all that the sessions have stored.
func (r *receiver) openLive(ctx context.Context, name string, o importer.LiveOptions) (*importer.Live, error) {
	var files []string
	for _, s := range r.sessions {
		content, err := s.dir.read(markFile)
		if err != nil {
			return nil, err
		}
		// Every start creates the stream, so it has existed if a session has counted a message.
		o.MustExist = o.MustExist || s.expected() > 1
		if content == nil {
			continue
		}
		var mark importer.LiveMark
		if err := json.Unmarshal(content, &mark); err != nil {
			return nil, fmt.Errorf("%s: %w", s.dir.path(markFile), err)
		}
		o.Marks, files = append(o.Marks, mark), append(files, s.dir.path(markFile))
	}
	live, err := importer.OpenLive(ctx, name, o)
	if !errors.Is(err, importer.ErrLiveLacks) {
		return live, err
	}
	remedy := "import the sessions' logs into this one, or create it with the shape execution"
	if len(files) > 0 {
		slices.Sort(files)
		remedy += ", and remove " + strings.Join(files, " and ")
	}
	return nil, fmt.Errorf("%w; the venue will not resend them, so bring that stream back, or else %s", err, remedy)
}
