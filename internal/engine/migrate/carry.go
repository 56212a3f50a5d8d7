package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// carry brings what belongs to a stream besides its records.
func (m *migration) carry(end uint64, consumers []metafile.Consumer, imports map[string]any) error {
	texts, err := m.texts()
	if err != nil {
		return err
	}
	if err := m.carryTexts(texts); err != nil {
		return err
	}
	if err := m.carryKeys(end); err != nil {
		return err
	}
	if err := m.producers(end); err != nil {
		return err
	}
	if err := m.writeSidecar(metafile.ImportsFile, imports); err != nil {
		return err
	}
	return m.writeConsumers(consumers, end)
}

// texts returns the members of the old stream's dictionary; nil if it has none.
func (m *migration) texts() (map[string]any, error) {
	listed, err := streamdir.ReadStrings(m.fsys, m.old.Dir)
	if err != nil {
		return nil, err
	}
	members, err := readSidecar(m.fsys, m.old, metafile.DictionaryFile)
	if members == nil && err == nil {
		err = streamdir.MissingDictionary(m.old.Dir, listed)
	}
	return members, err
}

// carryTexts writes the new stream's dictionary, given the members of the old one, and notes its string fields.
func (m *migration) carryTexts(members map[string]any) error {
	listed, err := streamdir.ReadStrings(m.fsys, m.old.Dir)
	if err != nil {
		return err
	}
	lists := textsByField(members)
	m.meta.Strings = metafile.Strings{}
	for i, s := range m.convert.fields {
		if s.old < 0 {
			continue
		}
		name, old := m.convert.to.Field(i).Name, m.old.Versions().Original(m.convert.from.Field(s.old).Name)
		switch {
		case listed[old] == "":
		case lists[old] == nil:
			m.meta.Strings[name] = metafile.StringsDeclared
		default:
			m.meta.Strings[name] = listed[old]
		}
	}
	return m.writeSidecar(metafile.DictionaryFile, m.renameTexts(members))
}

// textsByField returns the list of texts of each field of a dictionary.
func textsByField(members map[string]any) map[string]json.RawMessage {
	fields := map[string]json.RawMessage{}
	raw, _ := members["fields"].(json.RawMessage)
	_ = json.Unmarshal(raw, &fields) // one that is no object has no texts
	return fields
}

// readSidecar returns the members of a sidecar of an old stream; nil if there is none.
func readSidecar(fsys disk.FS, old stream.Info, name string) (map[string]any, error) {
	path := filepath.Join(old.Dir, name)
	b, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := metafile.CheckSidecar(path, b, metafile.FormatID(old.ID)); err != nil {
		return nil, err
	}
	var members map[string]json.RawMessage
	if err := metafile.DecodeSidecar(path, b, &members); err != nil {
		return nil, err
	}
	delete(members, "crc") // it gets a new one
	out := make(map[string]any, len(members))
	for k, v := range members {
		out[k] = v
	}
	return out, nil
}

// writeSidecar puts a sidecar into the new stream, as its own.
func (m *migration) writeSidecar(name string, members map[string]any) error {
	if members == nil {
		return m.remove(name)
	}
	members["stream"] = m.meta.ID
	return m.replace(name, func() ([]byte, error) {
		b, err := metafile.EncodeSidecar(members)
		if err != nil || name != metafile.DictionaryFile {
			return b, err
		}
		return metafile.IndexDictionary(name, b)
	})
}

// renameTexts gives the texts to the fields whose numbers they stand for now.
func (m *migration) renameTexts(members map[string]any) map[string]any {
	if members == nil {
		return nil
	}
	fields := textsByField(members)
	var closed []string
	raw, _ := members["closed"].(json.RawMessage)
	_ = json.Unmarshal(raw, &closed)
	was := make(map[string]bool)
	for _, name := range closed {
		was[name] = true
	}
	texts, nowClosed := make(map[string]json.RawMessage), []string(nil)
	for i, s := range m.convert.fields {
		if s.old < 0 {
			continue
		}
		name, old := m.convert.to.Field(i).Name, m.old.Versions().Original(m.convert.from.Field(s.old).Name)
		if list, ok := fields[old]; ok {
			texts[name] = list
		}
		if was[old] {
			nowClosed = append(nowClosed, name)
		}
	}
	members["fields"] = texts
	delete(members, "closed")
	if nowClosed != nil {
		members["closed"] = nowClosed
	}
	return members
}

// producers brings what the old stream remembers of numbered batches. A batch that is sent
// again comes in the new form, so it is known by the checksum of that.
func (m *migration) producers(end uint64) error {
	files := streamdir.Producers{FS: m.fsys, Dir: m.old.Dir, ID: m.old.ID, Capacity: m.old.Capacity,
		Numbered: m.old.Numbered, Width: m.old.Versions().Newest().Stored.Width()}
	b, err := files.UpTo(end)
	if err != nil || b == nil {
		return err
	}
	t, err := producer.Decode(b, m.old.ID)
	if err != nil {
		return err
	}
	var failed error
	var mapped lastFile
	defer mapped.become(nil)
	from := 8 // a numbered batch is known by what its producer sent: not the number,
	if m.meta.AppendTime {
		from = 16 // nor the time where the engine sets it
	}
	t.Resum(func(b producer.Batch) (sum uint64, ok bool) {
		rows, err := m.written(b.First, b.End(), &mapped)
		if err != nil {
			failed = err
		}
		return producer.Sum(rows, m.meta.Schema.Width(), from), rows != nil
	})
	if failed != nil {
		return failed
	}
	return m.replace(metafile.ProducersFile, func() ([]byte, error) { return t.Encode(m.seg.ID, end), nil })
}

// A lastFile keeps one segment mapped, because it usually has the next batch too.
type lastFile struct{ file *segment.File }

func (l *lastFile) become(f *segment.File) {
	if l.file != nil && l.file != f {
		l.file.Evict()
	}
	l.file = f
}

// written returns the new stream's records [from, to); nil where some are not there.
func (m *migration) written(from, to uint64, mapped *lastFile) (rows []byte, err error) {
	for at := from; at < to; {
		f, _ := m.at(at)
		if f == nil {
			return nil, nil
		}
		h := f.Header()
		end := min(to, h.End())
		g, err := f.Acquire()
		if err != nil {
			return nil, err
		}
		rows, err = g.Rows(rows, int(at-h.First), int(end-h.First))
		f.Release()
		mapped.become(f)
		if err != nil {
			return nil, err
		}
		at = end
	}
	return rows, nil
}

const consumerSuffix = ".json"

// readConsumers returns where an old stream's consumers are.
func readConsumers(fsys disk.FS, dir string) (out []metafile.Consumer, err error) {
	folder := filepath.Join(dir, metafile.Consumers)
	entries, err := fsys.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name, consumerSuffix); !ok || !e.Regular || metafile.CheckName(name) != nil {
			continue
		}
		path := filepath.Join(folder, e.Name)
		b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
		if errors.Is(err, fs.ErrNotExist) {
			continue // removed meanwhile
		}
		if err != nil {
			return nil, err
		}
		c, err := metafile.DecodeConsumer(path, b)
		if err != nil {
			return nil, err
		}
		drops, err := readDrops(fsys, dir) // after the consumer, so that it has its lineage
		if err != nil {
			return nil, err
		}
		out = append(out, c.After(drops.Lineages))
	}
	return out, err
}

// writeConsumers makes the new stream's consumers those.
func (m *migration) writeConsumers(list []metafile.Consumer, end uint64) error {
	folder := filepath.Join(m.dest, metafile.Consumers)
	old, err := m.fsys.ReadDir(folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range old {
		if e.Regular {
			if err := m.fsys.Remove(filepath.Join(folder, e.Name)); err != nil {
				return err
			}
		}
	}
	if len(list) == 0 {
		return nil
	}
	if err := makeDir(m.fsys, folder); err != nil {
		return err
	}
	for _, c := range list {
		c = c.UpTo(end)
		c.ID = m.meta.ID
		if err := disk.CheckSpelling(m.fsys, filepath.Join(folder, c.Name+consumerSuffix)); err != nil {
			return fmt.Errorf("%w: %w", stream.ErrConsumerName, err)
		}
		err := m.replace(filepath.Join(metafile.Consumers, c.Name+consumerSuffix), c.Encode)
		if err != nil {
			return err
		}
	}
	return nil
}

// checkNoState refuses a stream with checkpoints, which have the old fields and codes. The new stream would lack the
// positions of the dropped records.
func checkNoState(fsys disk.FS, dir string) error {
	if statefile.HasOpenings(fsys, dir) {
		return fmt.Errorf("%w: a migration cannot convert the positions and orders that %s keeps; %s", stream.ErrOption,
			dir, statefile.Remedy)
	}
	return nil
}
