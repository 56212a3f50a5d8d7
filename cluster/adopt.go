package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// adopt makes the streams below root a new cluster's. If it fails it may be called again.
func adopt(fsys disk.FS, root string, to *state.State) error {
	names, err := streamsIn(fsys, root)
	if err != nil {
		return err
	}
	plans := make([]adoption, len(names))
	var keptBytes int64
	for i, name := range names { // before any is changed
		if plans[i], err = planAdoption(fsys, root, name); err != nil {
			return fmt.Errorf("stream %s: %w", name, err)
		}
		if keptBytes += plans[i].keptBytes; keptBytes > keptBytesMax {
			return fmt.Errorf("%w: the files kept.json exceed a cluster's limit of 256 MiB", stream.ErrOption)
		}
	}
	for _, p := range plans {
		for _, name := range p.streams {
			if err := adoptStream(fsys, root, name, to); err != nil {
				return fmt.Errorf("stream %s: %w", name, err)
			}
		}
		if p.set != nil {
			if err := to.AdoptSet(p.set, p.dictionary); err != nil {
				return err
			}
		}
	}
	return nil
}

// An adoption is a stream or a set that can be replicated.
type adoption struct {
	streams    []string
	infos      []stream.Info // of the streams
	set        *state.Set    // nil for a single stream
	dictionary []byte        // merged from all streams, with the first one's ID
	keptBytes  int64         // of their files kept.json
}

// planAdoption checks a stream or a set without changing it.
func planAdoption(fsys disk.FS, root, name string) (p adoption, err error) {
	p.set, err = replica.New(fsys, root, stream.OpenOptions{}).ReadSet(name)
	if errors.Is(err, fs.ErrNotExist) {
		err = p.add(fsys, root, name)
		return p, err
	}
	if err != nil {
		return p, err
	}
	if _, err := fsys.Stat(filepath.Join(root, name, metafile.StreamFile)); err == nil {
		return p, fmt.Errorf("%w: the directory holds both a stream and partitions", stream.ErrOption)
	}
	for i := range max(1, p.set.Partitions) {
		if err := p.add(fsys, root, partition.Name(name, i)); err != nil {
			return p, fmt.Errorf("partition %d: %w", i, err)
		}
	}
	return p, p.set.Check(p.infos[0].Versions())
}

func (p *adoption) add(fsys disk.FS, root, name string) error {
	info, err := stream.ReadInfoOn(fsys, partition.Path(root, name))
	if err != nil {
		return err
	}
	p.streams, p.infos = append(p.streams, name), append(p.infos, info)
	switch {
	case info.Tier != p.infos[0].Tier:
		return fmt.Errorf("%w: its tier differs from that of partition 0; run ledgerctl tier set on the set",
			stream.ErrOption)
	case info.Evidence != p.infos[0].Evidence:
		return fmt.Errorf("%w: only some partitions have tamper evidence; run ledgerctl evidence init on the set",
			stream.ErrOption)
	case info.AppendTime:
		return fmt.Errorf("%w: it uses append time, and a cluster does not set timestamps", stream.ErrOption)
	case info.Versions().Len() != p.infos[0].Versions().Len():
		return fmt.Errorf("%w: its schema version differs from that of partition 0; finish the change with "+
			"ledgerctl alter", stream.ErrSchemaMismatch)
	case !info.Meanings.Equal(p.infos[0].Meanings):
		return fmt.Errorf("%w: its meanings differ from those of partition 0; finish the change with ledgerctl alter",
			stream.ErrOption)
	case !info.Versions().Extends(p.infos[0].Versions()):
		return fmt.Errorf("%w: it differs from partition 0", stream.ErrSchemaMismatch)
	}
	if err := CheckRetention(info.Retention); err != nil {
		return err
	}
	if _, err := statefile.Read(fsys, info.Dir, info.ID); err != nil { // no repair reaches it in the cluster's state
		return err
	}
	if file, err := fsys.Stat(filepath.Join(info.Dir, metafile.StateFile)); err == nil {
		p.keptBytes += file.Size
	}
	return p.mergeDictionary(fsys, info)
}

// localSettings describes the settings below root that have no effect after adoption.
func localSettings(fsys disk.FS, root string) (warnings []string) {
	names, _ := streamsIn(fsys, root) // adopt reports the errors
	for _, name := range names {
		p, _ := planAdoption(fsys, root, name)
		warn := func(text string, has func(stream.Info) bool) {
			if slices.ContainsFunc(p.infos, has) {
				warnings = append(warnings, name+": "+text)
			}
		}
		warn("the consumer lag limit (--max-lag) is removed: a cluster does not delay appends for consumers",
			func(i stream.Info) bool { return i.Backlog != stream.Backlog{} })
		warn("the sync interval (--sync-every) is removed: a quorum syncs every append",
			func(i stream.Info) bool { return i.SyncEvery != 0 })
		warn("the journal count (--journals) is not replicated: it applies to this node only",
			func(i stream.Info) bool { return i.Journals > stream.JournalsMin })
	}
	return warnings
}

// streamsIn returns the names of the streams and sets below root.
func streamsIn(fsys disk.FS, root string) (names []string, err error) {
	entries, err := fsys.ReadDir(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if e.Dir && metafile.CheckName(e.Name) == nil {
			_, streamErr := fsys.Stat(filepath.Join(root, e.Name, metafile.StreamFile))
			_, setErr := fsys.Stat(filepath.Join(root, e.Name, metafile.PartitionsFile))
			if streamErr == nil || setErr == nil {
				names = append(names, e.Name)
			}
		}
	}
	return names, err
}

func adoptStream(fsys disk.FS, root, name string, to *state.State) error {
	dir := partition.Path(root, name)
	info, first, next, producers, consumers, err := stream.AdoptReplica(fsys, dir)
	if err != nil {
		return err
	}
	a := state.Adopted{Definition: state.Definition{
		Name: name, ID: metafile.FormatID(info.ID),
		Capacity: info.Capacity, Layout: info.Layout.String(), First: first,
		Compaction: info.Compaction}.WithVersions(info.Versions()),
		CreatedAt: info.CreatedAt, Next: next, Retention: info.Retention, Producers: producers}
	if a.Passes, err = passesIn(fsys, dir); err != nil {
		return err
	}
	if info.Evidence {
		if a.Evidence, err = replica.New(fsys, root, stream.OpenOptions{}).ReadEvidence(name); err != nil {
			return err
		}
	}
	if info.Tier != "" {
		a.Tier = state.Tier{Settings: info.Tier, Generation: 1, Previous: ownerIn(fsys, dir)}
	}
	for _, c := range consumers {
		moves, err := replica.ReadMoves(fsys, dir, c.Name)
		if err != nil {
			return err
		}
		a.Consumers = append(a.Consumers, state.Consumer{Name: c.Name, Position: uint64(c.Position.Seq), Moves: moves,
			Lineage: c.Position.Lineage, Hold: c.Hold, At: c.At.UnixNano(), Horizon: uint64(c.Position.Horizon)})
	}
	slices.SortFunc(a.Consumers, func(a, b state.Consumer) int { return cmp.Compare(a.Name, b.Name) })
	if a.Sidecars, err = sidecarsIn(fsys, dir); err != nil {
		return err
	}
	kept, err := statefile.Read(fsys, dir, info.ID)
	if err != nil {
		return err
	}
	a.Reach = state.ReachOf(kept)
	return to.Adopt(a)
}

// sidecarsIn returns the files of a stream that the cluster's state takes.
func sidecarsIn(fsys disk.FS, dir string) (files []state.Sidecar, _ error) {
	for _, name := range []string{metafile.StateFile, metafile.DictionaryFile, metafile.ImportsFile} {
		b, err := streamdir.Read(fsys, filepath.Join(dir, name), metafile.SidecarMax)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil { // the state has JSON, which nodes of every release read
			b, err = metafile.DictionaryAsJSON(filepath.Join(dir, name), b)
		}
		if err != nil {
			return nil, err
		}
		files = append(files, state.Sidecar{Name: name, Content: b})
	}
	return files, nil
}

// ownerIn returns the name under which a stream has written to its bucket. Without one the cluster is
// fenced until it adopts the bucket, as the stream was.
func ownerIn(fsys disk.FS, dir string) (o tierapi.Owner) {
	path := filepath.Join(dir, metafile.Tier, tierapi.StateFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if err != nil || metafile.DecodeSidecar(path, b, &o) != nil {
		return tierapi.Owner{}
	}
	return o
}

// mergeDictionary adds a stream's dictionary; after a crash, some partitions may lack the newest codes.
// It refuses a lost or corrupt one: once it is in the cluster's state, no repair reaches it.
func (p *adoption) mergeDictionary(fsys disk.FS, info stream.Info) error {
	listed, err := streamdir.ReadStrings(fsys, info.Dir)
	if err != nil {
		return err
	}
	path := filepath.Join(info.Dir, metafile.DictionaryFile)
	b, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return streamdir.MissingDictionary(info.Dir, listed)
	}
	if err != nil {
		return err
	}
	d, err := dictionary.Decode(path, b, info.ID)
	if err != nil || p.set == nil {
		return err
	}
	if b, err = metafile.DictionaryAsJSON(path, b); err != nil {
		return err
	}
	merged, conflicts, err := metafile.MergeDictionaries(p.dictionary, b)
	if len(conflicts) > 0 {
		return fmt.Errorf("%w: a replicated set has one dictionary, but the partitions' codes differ in %v",
			stream.ErrOption, conflicts)
	}
	if err == nil && merged != nil {
		p.dictionary, err = metafile.CopyDictionary(path, merged, metafile.FormatID(p.infos[0].ID))
	}
	if err == nil {
		p.dictionary, err = state.MergeDetails(p.dictionary, p.infos[0].ID, d)
	}
	return err
}
