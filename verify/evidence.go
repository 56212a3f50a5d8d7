package verify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// KindEvidence is the kind of a problem with the frames of the tamper evidence log. This package verifies only their
// checksums; package evidence verifies their content.
const KindEvidence = "evidence"

const evidenceRemedy = "restore it with repair --from BACKUP, or run ledgerctl evidence new-generation"

// An evidenceState is the result of scanning the tamper evidence folder.
type evidenceState struct {
	logs  []scannedLog // oldest first
	bytes int64
	err   error // the error from listing the folder, if any
}

type scannedLog struct {
	evidencelog.Log
	end int64 // the offset at which the intact frames end
	err error
}

func scanEvidence(ctx context.Context, fsys disk.FS, dir string) (s evidenceState) {
	if e, err := fsys.Stat(evidencelog.Folder(dir)); notExist(err) || err == nil && e.Regular {
		return s
	}
	entries, err := fsys.ReadDir(evidencelog.Folder(dir))
	if err != nil {
		return evidenceState{err: err}
	}
	for _, e := range entries {
		if evidencelog.Owns(e.Name) {
			s.bytes += e.Size
		}
		generation, _, ok := evidencelog.ParseName(e.Name)
		if ok && s.log(generation).Generation == 0 {
			l := scannedLog{FS: fsys, Dir: dir, Generation: generation}
			l.end, l.err = l.Scan(0, func(int64, []byte) error { return ctx.Err() })
			s.logs = append(s.logs, l)
		}
	}
	return s
}

// log returns the scanned log of a generation, or the zero value if there is none.
func (s evidenceState) log(generation int) scannedLog {
	if i := slices.IndexFunc(s.logs, func(l scannedLog) bool { return l.Generation == generation }); i >= 0 {
		return s.logs[i]
	}
	return scannedLog{}
}

func evidenceFile(generation int, offset int64) string {
	return filepath.Join(metafile.Evidence, evidencelog.Name(generation, offset/evidencelog.ChunkSize))
}

// auditEvidence reports a problem if the current evidence log is missing or corrupt. An abandoned log gets only a note.
func (a *audit) auditEvidence() {
	s := a.evidence
	a.report.Bytes += s.bytes
	switch {
	case a.streamErr == nil && !a.stream.Evidence:
		if len(s.logs) > 0 {
			a.note(metafile.Evidence, "stream.json does not enable it; run ledgerctl evidence init")
		}
		return
	case s.err != nil:
		a.problem(Problem{File: metafile.Evidence, Kind: KindRead, Offset: -1, Detail: reasonOf(s.err)})
	case a.stream.Evidence && len(s.logs) == 0:
		a.problem(Problem{File: metafile.Evidence, Kind: KindEvidence, Offset: -1,
			Detail: "the log is missing; " + evidenceRemedy})
	}
	for i, l := range s.logs {
		p := Problem{File: evidenceFile(l.Generation, l.end), Kind: KindEvidence, Offset: l.end % evidencelog.ChunkSize,
			Detail: "a frame is missing or fails its checksum"}
		switch {
		case l.err == nil && l.end > 0:
		case l.err != nil && !errors.Is(l.err, disk.ErrCorrupt):
			p.Kind, p.Detail = KindRead, reasonOf(l.err)
			a.problem(p)
		case i < len(s.logs)-1:
			a.note(p.File, "%s; older checkpoints of this abandoned generation cannot be checked", p.Detail)
		default:
			p.Detail += "; " + evidenceRemedy
			a.problem(p)
		}
	}
}

// keepEvidence enables tamper evidence in rebuilt settings if the stream had it.
func (r *planner) keepEvidence(m *metafile.Stream) (detail string) {
	var old struct{ Features []string }
	_ = json.Unmarshal(r.streamBytes, &old) // ignore errors: the old stream.json may be corrupt
	if m.Evidence || m.Compaction != (metafile.Compaction{}) ||
		len(r.evidence.logs) == 0 && !slices.Contains(old.Features, metafile.FeatureEvidence) {
		return ""
	}
	if m.Evidence = true; m.Durability == "os" && m.SyncEvery == 0 { // signing needs synced records, so force syncs
		m.SyncEvery = time.Second
		return "; tamper evidence stays enabled, with a sync every second"
	}
	return "; tamper evidence stays enabled"
}

// restoreEvidence plans to copy from the backup the evidence frames that are corrupt or missing in the stream.
func (r *planner) restoreEvidence() error {
	restored := false
	if from := r.do.backup; from != nil && r.stream.Evidence && r.evidence.err == nil {
		s := scanEvidence(r.ctx, r.do.fsys, from.dir)
		if err := errors.Join(s.err, r.ctx.Err()); err != nil {
			return err
		}
		for _, l := range s.logs {
			files, err := r.patchLog(l)
			if err != nil {
				return err
			}
			r.do.metadata = append(r.do.metadata, files...)
			restored = restored || len(files) > 0
		}
	}
	r.do.evidence = restored
	for _, p := range r.report.Problems {
		if p.Kind == KindEvidence && !restored {
			r.do.leave = append(r.do.leave, Action{Op: OpLeave, File: p.File,
				Detail: "it cannot be rebuilt; pass --from a backup that has it, or run ledgerctl evidence new-generation"})
		}
	}
	return nil
}

// patchLog plans the file rewrites that repair the stream's evidence log from the backup's log. Frames beyond the
// backup's end are kept. It plans nothing unless the backup's log has the stream's intact frames, followed by more.
func (r *planner) patchLog(from scannedLog) (files []rewrite, err error) {
	intact := r.evidence.log(from.Generation).end
	if from.end <= intact {
		return nil, nil
	}
	for i, f := range from.Files(from.end) {
		first := int64(i) * evidencelog.ChunkSize
		name := evidenceFile(from.Generation, first)
		content, err := from.Content(f)
		if err != nil {
			return nil, err
		}
		old, _ := streamdir.Read(r.do.fsys, r.do.path(name), evidencelog.ChunkSize) // an unreadable file is replaced
		if !bytes.HasPrefix(content, old[:max(0, min(int64(len(old)), intact-first))]) {
			return nil, nil
		}
		if !bytes.HasPrefix(old, content) {
			files = append(files, rewrite{at: -1, data: append(content, old[min(len(old), len(content)):]...),
				Op: OpRebuild, File: name, Detail: "from " + from.Path(first)})
		}
	}
	return files, nil
}

// writeSmallFiles calls writeMetadata, holding the evidence lock if the plan changes the evidence.
func (p *plan) writeSmallFiles() error {
	if !p.evidence {
		return p.writeMetadata()
	}
	lock, err := evidencelog.Lock(p.fsys, p.dir)
	if err != nil {
		return err
	}
	if err = p.fsys.SyncDir(p.dir); err == nil {
		err = p.writeMetadata()
	}
	return errors.Join(err, lock.Close())
}
