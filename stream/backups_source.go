package stream

import (
	"errors"
	"iter"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
)

// This file shows streams to package backup, which cannot import the engine.

// BackupEngine lets package backup read the streams on fsys.
//
// Not public: it shows the stored files.
func (internalAPI) BackupEngine(fsys disk.FS) backup.Engine { return backupEngine{fsys: fsys} }

type backupEngine struct {
	fsys   disk.FS
	remote Remote // nil unless the copy takes the records in the bucket too
}

func (e backupEngine) FS() disk.FS { return e.fsys }

func (e backupEngine) ReadSettings(dir string) (metafile.Stream, error) {
	info, err := readInfo(e.fsys, dir)
	if err != nil {
		return metafile.Stream{}, err
	}
	return settingsToCopy(info), nil
}

// settingsToCopy keeps Numbered also for a replica, because its copy has no log that knows the producers.
func settingsToCopy(info Info) metafile.Stream {
	m := info.meta()
	m.Numbered = info.Numbered
	return m
}

func (e backupEngine) Open(dir string) (backup.Source, error) {
	r, err := openReaderOn(e.fsys, dir)
	if err != nil {
		return nil, err
	}
	r.o.Remote = e.remote
	return backupSource{r}, nil
}

func (backupEngine) GapOf(err error) (metafile.Drop, bool) {
	gap, ok := errors.AsType[*DroppedError](err)
	if !ok {
		return metafile.Drop{}, false
	}
	return metafile.Drop{From: uint64(gap.From), To: uint64(gap.To), Reason: gap.Reason}, true
}

func (backupEngine) ErrorOf(gap metafile.Drop) error {
	return &DroppedError{From: Seq(gap.From), To: Seq(gap.To), Reason: gap.Reason}
}

type backupSource struct{ r *Reader }

func (s backupSource) Settings() metafile.Stream { return settingsToCopy(s.r.Info()) }
func (s backupSource) Close() error              { return s.r.Close() }

func (s backupSource) Snapshot() (backup.SourceSnapshot, error) {
	snap, err := s.r.Snapshot()
	if err != nil {
		return nil, err
	}
	return backupSnapshot{snap}, nil
}

type backupSnapshot struct{ snap *Snapshot }

func (s backupSnapshot) BaseImage() (*basefile.Image, error) { return s.snap.baseImage() }
func (s backupSnapshot) Close() error                        { return s.snap.Close() }

func (s backupSnapshot) State() backup.SourceState {
	snap := s.snap
	state := backup.SourceState{First: snap.first, Horizon: uint64(snap.Horizon()), End: snap.end,
		Versions: snap.Versions(), Drops: snap.drops(), Lineages: snap.v.lineages, Sessions: snap.v.sessions}
	if snap.v.base != nil {
		state.Base = &snap.v.base.Base
	}
	return state
}

func (s backupSnapshot) Parts(from, to uint64) iter.Seq2[backup.SourcePart, error] {
	return func(yield func(backup.SourcePart, error) bool) {
		for p, err := range s.snap.Parts(Seq(from), Seq(to)) {
			part := backup.SourcePart{First: uint64(p.First), End: uint64(p.End), File: p.file, InBucket: p.far,
				PartReader: backupPart{p}}
			if !yield(part, err) {
				return
			}
		}
	}
}

type backupPart struct{ p Part }

func (b backupPart) Acquire() (segment.Segment, error) { return b.p.acquireStored() }
func (b backupPart) Release()                          { b.p.Release() }

func (b backupPart) Download() (image []byte, ok bool, err error) {
	archive, ok := b.p.n.remote.view.(archiveView)
	if !ok {
		return nil, false, nil
	}
	image, err = archive.ReadSegment(b.p.First)
	return image, true, err
}
