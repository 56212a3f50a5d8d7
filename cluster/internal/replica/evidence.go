package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/streamdir"
)

// EvidenceLog returns the files of one generation of a stream's tamper evidence.
func (s *Store) EvidenceLog(name string, generation int) evidencelog.Log {
	return evidencelog.Log{FS: s.fsys, Dir: s.Dir(name), Generation: generation}
}

// PutFrame writes a committed frame, unless the files have it. It first syncs the stream, so that no power loss
// leaves a checkpoint without its records. The error is stream.ErrCorrupt if earlier frames are missing.
func (s *Store) PutFrame(want *state.Stream, f state.Frame) error {
	if st := s.Stream(want.Number); st != nil {
		if err := st.Sync(); err != nil {
			return err
		}
	}
	if err := s.EvidenceLog(want.Name, f.Generation).Put(f.Offset, f.Payload); err != nil {
		return err
	}
	return evidencelog.UnmarkCopy(s.fsys, s.Dir(want.Name)) // of an adopted backup
}

// ReadEvidence describes the evidence in a directory that is about to be adopted.
func (s *Store) ReadEvidence(name string) (state.Evidence, error) {
	e := state.Evidence{Enabled: true}
	generations, err := evidencelog.Generations(s.fsys, s.Dir(name))
	for i, generation := range generations {
		found := state.EvidenceLog{Generation: generation}
		_, err := s.EvidenceLog(name, generation).Scan(0, func(_ int64, payload []byte) error {
			found.Add(payload)
			return nil
		})
		// Of an abandoned generation, the intact part counts.
		if err != nil && (i == len(generations)-1 || !errors.Is(err, disk.ErrCorrupt)) {
			return e, err
		}
		if found.Length > 0 {
			e.Logs = append(e.Logs, found)
		}
	}
	return e, err
}

// CheckEvidence returns stream.ErrCorrupt unless the files begin with the frames that the state has.
// It may run alongside PutFrame.
func (s *Store) CheckEvidence(name string, want state.EvidenceLog) error {
	log, found := s.EvidenceLog(name, want.Generation), state.EvidenceLog{Generation: want.Generation}
	if err := log.ScanTo(want.Length, found.Add); err != nil || found == want {
		return err
	}
	return &disk.CorruptError{Path: log.Path(0), Offset: -1, Detail: "the evidence differs from the cluster's"}
}

// DownloadEvidence returns a generation's bytes from another node, after checking them against the state.
func (s *Store) DownloadEvidence(ctx context.Context, from Source, name string,
	want state.EvidenceLog) ([]byte, error) {
	content := make([]byte, 0, want.Length)
	for _, f := range s.EvidenceLog(name, want.Generation).Files(want.Length) {
		b := Buffer{Limit: evidencelog.ChunkSize}
		if err := from.File(ctx, name, f.Name, &b); err != nil {
			return nil, err
		}
		content = append(content, b.Bytes()[:min(f.Size, int64(b.Len()))]...)
	}
	found := state.EvidenceLog{Generation: want.Generation}
	if !evidencelog.Parse(content, found.Add) || found != want {
		return nil, fmt.Errorf("generation %d of the evidence is incomplete or corrupt at the other node", want.Generation)
	}
	return content, nil
}

// FetchEvidence gets the generations that are missing or corrupt, for a stream that nobody has open.
func (s *Store) FetchEvidence(ctx context.Context, from Source, want *state.Stream) error {
	var errs []error
	for _, log := range want.Evidence.Logs {
		if err := s.CheckEvidence(want.Name, log); err == nil || disk.Exhausted(err) {
			errs = append(errs, err)
			continue
		}
		content, err := s.DownloadEvidence(ctx, from, want.Name, log)
		if err == nil {
			err = s.EvidenceLog(want.Name, log.Generation).Restore(content)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// ExtraEvidence returns where the files have more than the state: the generations and the lengths that they
// should have. After a restart that is normal until the log is applied again.
func (s *Store) ExtraEvidence(want *state.Stream) (extra []state.EvidenceLog, err error) {
	generations, err := evidencelog.Generations(s.fsys, s.Dir(want.Name))
	for _, generation := range generations {
		log := state.EvidenceLog{Generation: generation}
		is := func(l state.EvidenceLog) bool { return l.Generation == generation }
		if i := slices.IndexFunc(want.Evidence.Logs, is); i >= 0 {
			log = want.Evidence.Logs[i]
		}
		if generation < want.Evidence.Newest().Generation {
			continue
		}
		longer, err := s.EvidenceLog(want.Name, generation).Reaches(log.Length + 1)
		if err != nil {
			return nil, err
		}
		if longer {
			extra = append(extra, log)
		}
	}
	return extra, err
}

func sendEvidence(fsys disk.FS, dir, name string, w io.Writer) error {
	b, err := streamdir.Read(fsys, filepath.Join(evidencelog.Folder(dir), name), evidencelog.ChunkSize)
	if err == nil {
		_, err = w.Write(b)
	}
	return err
}
