package verify

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// A consumerFile is the file of a named consumer.
type consumerFile struct {
	file string // as problems name it: consumers/NAME.json
	name string
	m    metafile.Consumer
	err  error // it can't be read, or doesn't check out
}

// readConsumers reads the consumers' files. One that is gone meanwhile was removed.
func (d *dirState) readConsumers(fsys disk.FS) error {
	entries, err := fsys.ReadDir(filepath.Join(d.dir, metafile.Consumers))
	if notExist(err) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		name, ok := strings.CutSuffix(e.Name, ".json")
		if !ok || !e.Regular || metafile.CheckName(name) != nil {
			continue
		}
		c, err := readConsumer(fsys, d.dir, name)
		switch {
		case notExist(err):
			continue
		case err != nil:
			return err
		}
		d.consumers = append(d.consumers, c)
	}
	return nil
}

func readConsumer(fsys disk.FS, dir, name string) (*consumerFile, error) {
	c := &consumerFile{file: path.Join(metafile.Consumers, name+".json"), name: name}
	b, err := streamdir.Read(fsys, filepath.Join(dir, filepath.FromSlash(c.file)), streamdir.SmallMax)
	if err == nil {
		c.m, c.err = metafile.DecodeConsumer(c.file, b)
	}
	return c, err
}

// problem returns what is wrong with the file as that of a consumer of the stream
// with that id, "" if nobody knows it; ok if nothing is.
func (c *consumerFile) problem(id string) (p Problem, ok bool) {
	p = Problem{File: c.file, Kind: KindForeign, Offset: -1}
	switch {
	case c.err != nil:
		p.Kind, p.Detail = kindOfError(c.err, KindMetadata), detailOf(c.err)
	case c.m.Name != c.name:
		p.Detail = "belongs to consumer " + c.m.Name
	case id != "" && c.m.ID != id:
		p.Detail = "belongs to stream " + c.m.ID
	default:
		return Problem{}, true
	}
	return p, false
}

// auditConsumers checks the consumers.
func (a *audit) auditConsumers() {
	id := ""
	if a.known {
		id = metafile.FormatID(a.id)
	}
	for _, c := range a.consumers {
		if p, ok := c.problem(id); !ok {
			a.problem(p)
		}
	}
}

// consumerFiles plans to set damaged consumers aside. Only a backup knows where they were.
func (r *planner) consumerFiles() {
	id := metafile.FormatID(r.id)
	for _, c := range r.consumers {
		if _, ok := c.problem(id); !ok {
			x := consumerMove{id: id, name: c.name, Action: Action{Op: OpQuarantine, File: c.file,
				Detail: "not a valid consumer file of this stream; the consumer restarts at 0 without a hold"}}
			r.restoreConsumer(&x)
			r.do.consumers = append(r.do.consumers, x)
		}
	}
}

// restoreConsumer makes a move put the backup's copy in place, if that is intact.
func (r *planner) restoreConsumer(x *consumerMove) {
	if r.do.backup == nil {
		return
	}
	c, err := readConsumer(r.do.fsys, r.do.backup.dir, x.name)
	if _, ok := c.problem(x.id); err != nil || !ok {
		return
	}
	x.restored, _ = c.m.Encode() // it was just decoded
	x.Op = OpRebuild
	x.Detail = fmt.Sprintf("from %s; the consumer reads again from %d", r.do.backup.dir, c.m.Position)
}

// A consumerMove sets the file of a consumer aside.
type consumerMove struct {
	Action
	id, name string
	restored []byte // takes the file's place, unless it is nil
	kept     bool   // a commit has written the file again meanwhile
}

// consumersAway sets consumers aside. Unlike the rest of a stream they change
// during a repair: a program that has its consumer open doesn't see that the file
// is damaged, and its next commit writes it again. So each is read again, with
// the lock that a commit takes.
func (p *plan) consumersAway() error {
	for i := range p.consumers {
		if err := p.consumerAway(&p.consumers[i]); err != nil {
			return err
		}
	}
	return nil
}

func (p *plan) consumerAway(x *consumerMove) (err error) {
	folder := p.path(metafile.Consumers)
	turn, err := disk.LockWait(p.fsys, folder)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, turn.Close()) }()
	c, err := readConsumer(p.fsys, p.dir, x.name)
	if notExist(err) {
		return nil // somebody has removed it
	}
	if err == nil {
		if _, ok := c.problem(x.id); ok {
			x.kept = true
			return nil
		}
	}
	moved, err := p.copyOrMove(x.File)
	if err == nil && x.restored != nil {
		return p.replace(x.File, x.restored)
	}
	if err == nil && !moved {
		err = p.fsys.Remove(p.path(x.File))
	}
	if err != nil {
		return err
	}
	return p.fsys.SyncDir(folder)
}
