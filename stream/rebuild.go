package stream

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// rebuild makes all that was found durable and puts it where a stream that
// begins has it (step 7).
func (s *Stream) rebuild(v *dirState) error {
	p := v.plan
	space := &spaceMaker{s: s, v: v}
	var rewriting sync.WaitGroup
	var failed error
	rewriting.Go(func() { failed = s.rewrite(v) })
	defer rewriting.Wait()
	// What comes before a segment gets its name. Its content is written meanwhile.
	noted := sync.OnceValue(func() error {
		if rewriting.Wait(); failed != nil {
			return failed
		}
		// The journals of sealed records are not read again.
		if err := withReserve(s.fsys, s.dir, func() error { return s.saveProducers(p.Next) }); err != nil {
			return err
		}
		// A file above a hole that nothing names would prove the hole to have been
		// durable, and a sealed tail frees the journal with the orphan frames.
		return s.nameLoss(v, space)
	})
	rest, err := s.resealFull(v, space, noted)
	if err := cmp.Or(noted(), err); err != nil {
		return err
	}
	if p.Next > p.Stop {
		space.renewReserve()
	}
	n, err := s.rejournal(v, rest)
	if err != nil {
		return err
	}
	if err := s.zeroOthers(v, n); err != nil {
		return err
	}
	s.takeUp(p.Next, p.Next)
	if s.report.Replayed+s.report.Cut > 0 || len(s.report.SetAside) > 0 {
		s.emit(Event{Kind: EventRecovered, From: Seq(p.Next - s.report.Replayed), To: Seq(p.Next)})
	}
	s.resetPage()
	return nil
}

// rewrite puts what was read on disk for certain: after a failed sync the
// system may think it is there (7a). So it does with files of an Os stream.
func (s *Stream) rewrite(v *dirState) error {
	if err := v.eachJournal(func(n int) error { return s.rewriteJournal(v, n) }); err != nil {
		return err
	}
	return s.syncFiles(v.unsynced())
}

// eachJournal calls do for all journals that are there, at once, as each waits for the disk.
func (d *dirState) eachJournal(do func(n int) error) error {
	var errs [journal.Ring]error
	var wg sync.WaitGroup
	for n, size := range d.sizes {
		if size >= 0 {
			wg.Go(func() { errs[n] = do(n) })
		}
	}
	wg.Wait()
	for n, err := range errs {
		if err != nil {
			return fmt.Errorf("%s: %w", journal.Name(n), err)
		}
	}
	return nil
}

func (s *Stream) rewriteJournal(v *dirState, n int) error {
	var replayed []byte
	for _, l := range v.plan.Live {
		if l.Scan.N == n {
			replayed = l.Scan.Data[:l.Scan.Stop]
		}
	}
	return writeHead(s.fsys, v.journalPath(n), replayed)
}

// writeHead puts b at the beginning of a file that is as long, and the file on disk.
func writeHead(fsys disk.FS, path string, b []byte) error {
	f, err := fsys.OpenRW(path)
	if err != nil {
		return err
	}
	if len(b) > 0 {
		_, err = f.WriteAt(b, 0)
	}
	if err == nil {
		err = f.DataSync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	return err
}

// resealFull seals the full segments, oldest first, and the last one too if
// numbers are skipped after it (7b). None gets its name before noted has had no error. It
// returns what is left for a journal.
func (s *Stream) resealFull(v *dirState, space *spaceMaker, noted func() error) (rest journal.Live, err error) {
	p := v.plan
	rest = journal.Live{First: p.Next, End: p.Next}
	for i, l := range p.Live {
		if l.First == l.End {
			continue
		}
		last := i == len(p.Live)-1
		if last && l.End-l.First < uint64(s.info.Capacity) && p.Next == p.Stop && l.End == p.Stop {
			return l, nil
		}
		rows, ok := p.Rows(make([]byte, 0, int(l.End-l.First)*s.width), l.First, l.End)
		if !ok {
			return rest, &CorruptError{Path: journal.Name(l.Scan.N), Offset: -1, From: l.First,
				To: l.End, Detail: "records are not where replay found them"}
		}
		f, err := s.writeSegment(rows, nil, segment.FlagDurable, true, noted)
		if errors.Is(err, ErrNoSpace) && noted() == nil {
			err = space.retry(func() (err error) {
				f, err = s.writeSegment(rows, nil, segment.FlagDurable, true, noted)
				return err
			})
		}
		if err != nil {
			return rest, err
		}
		space.sealedEnd = l.End
		s.report.Resealed++
		s.insert(f)
	}
	return rest, nil
}

// insert puts a file in its place among those shown.
func (s *Stream) insert(f *segment.File) {
	files := slices.Clone(s.versions.files())
	at, _ := slices.BinarySearchFunc(files, f.Header().First, func(x sealed, first uint64) int {
		if x.Header().First < first {
			return -1
		}
		return 1
	})
	s.show(slices.Insert(files, at, newSealed(f, s.versions.next())))
}

// nameLoss writes the ranges that are lost to drops.json, and sets the frames
// after the stop aside.
func (s *Stream) nameLoss(v *dirState, space *spaceMaker) error {
	p := v.plan
	if p.Next > p.Stop {
		if err := s.saveOrphans(v, space); err != nil {
			return err
		}
	}
	lost := v.losses()
	if len(lost) == 0 {
		return nil
	}
	for _, l := range lost {
		s.drops = s.drops.Add(metafile.Drop{From: l.From, To: l.To,
			Reason: metafile.ReasonLoss, At: s.now().UTC()})
		s.report.Lost = append(s.report.Lost, Range{Seq(l.From), Seq(l.To)})
		s.emit(Event{Kind: EventLost, From: Seq(l.From), To: Seq(l.To)})
	}
	if err := space.retry(func() error { return saveDrops(s.fsys, s.dir, s.drops) }); err != nil {
		return err
	}
	space.orphansAreSafe = true
	s.show(s.versions.files())
	return nil
}

// saveOrphans writes good frames that are not to be read again to quarantine,
// each run of numbers as a segment of rows, so that inspect can show it.
func (s *Stream) saveOrphans(v *dirState, space *spaceMaker) error {
	var q string
	err := space.retry(func() (err error) {
		q, err = streamdir.Quarantine(s.fsys, s.dir)
		return err
	})
	if err != nil {
		return err
	}
	orphans := slices.Clone(v.plan.Orphans)
	for i := 0; i < len(orphans); {
		rows := slices.Clone(orphans[i].Scan.Records(orphans[i].Frame))
		end := orphans[i].Frame.End()
		k := i + 1
		for ; k < len(orphans) && orphans[k].Frame.First == end; k++ {
			rows = append(rows, orphans[k].Scan.Records(orphans[k].Frame)...)
			end = orphans[k].Frame.End()
		}
		var name string
		err := space.retry(func() (err error) {
			name, err = s.saveRows(q, orphans[i].Frame.First, rows)
			return err
		})
		if err != nil {
			return err
		}
		s.report.SetAside = append(s.report.SetAside, name)
		i = k
	}
	return s.fsys.SyncDir(q)
}

// saveRows makes no second copy if an interrupted recovery has saved the rows, because the disk may be full.
func (s *Stream) saveRows(q string, first uint64, rows []byte) (string, error) {
	m := segment.Meta{ID: s.id, Capacity: uint32(s.info.Capacity), Schema: s.schema}
	e := s.sealer.encoder.get(m, segment.Rows, rows, nil)
	if e.err != nil {
		return "", e.err
	}
	name := segment.Name(first) + ".orphan"
	saved, err := streamdir.Read(s.fsys, filepath.Join(q, name), int64(len(e.image)))
	if err == nil && len(saved) == len(e.image) && bytes.Contains(saved, rows) {
		return name, nil
	}
	if name, err = streamdir.FreeName(s.fsys, q, name); err != nil {
		return "", err
	}
	e.stamp(s.now().UnixMilli(), 0)
	tmp := filepath.Join(s.dir, segment.Name(first)+disk.TempSuffix) // here the next recovery finds a leftover
	if err := s.vacate(filepath.Base(tmp), streamdir.Regular); err != nil {
		return "", err
	}
	if err := disk.Make(s.fsys, tmp, true, disk.Content(e.image)); err != nil {
		return "", err
	}
	return name, s.fsys.Rename(tmp, filepath.Join(q, name))
}

// rejournalFrame is how much one frame of a re-journaled segment holds.
const rejournalFrame = 64 << 10

// rejournal writes the remaining records to a free journal: frames first, on
// disk, and only then the header that makes them count (7c).
func (s *Stream) rejournal(v *dirState, rest journal.Live) (n int, err error) {
	if n, err = s.prepareFreeJournal(v, rest.Scan); err != nil {
		return n, err
	}
	j, err := s.openJournal(n)
	if err != nil {
		return n, err
	}
	s.ring.files[n] = j
	m := s.recovered(j, rest.End-rest.First)
	rows, ok := v.plan.Rows(m.rows[:0], rest.First, rest.End)
	if !ok || len(rows) > len(m.rows) {
		return n, &CorruptError{Path: journal.Name(n), Offset: -1, From: rest.First, To: rest.End,
			Detail: "records are not where replay found them"}
	}
	s.gen++
	j.Prepare(s.header(s.gen, rest.First, v.plan.Next))
	m.n = len(rows) / s.width
	step := s.rejournalStep()
	for at := 0; at < len(rows); at += step {
		if err := j.Records(rows[at:min(at+step, len(rows))], false, v.plan.Watermark); err != nil {
			return n, err
		}
	}
	if err := j.Sync(); err != nil {
		return n, err
	}
	if err := j.WriteHeader(); err != nil {
		return n, err
	}
	if err := j.Sync(); err != nil {
		return n, err
	}
	s.restrict(m)
	s.begin(m, rest.First)
	m.synced = m.end()
	if m.n > 0 && m.n == m.limit {
		m.ended, s.active = true, nil
	}
	return n, nil
}

// prepareFreeJournal returns the number of a free journal whose file exists. If the disk has no space for a new file,
// it takes an older journal, as in a ring whose files have all been created.
func (s *Stream) prepareFreeJournal(v *dirState, keep *journal.Scan) (int, error) {
	n, size := v.freeJournal(keep), journal.Size(s.info.Capacity, s.width)
	if v.sizes[n] == size {
		return n, nil
	}
	taken, err := s.takeReserveAsJournal(v, n, size)
	if err == nil && !taken {
		err = s.createJournal(n, s.closing)
	}
	if err == nil {
		v.sizes[n] = size
		return n, nil
	}
	if _, final := errors.AsType[*disk.SyncDirError](err); final || !errors.Is(err, ErrNoSpace) {
		return n, err
	}
	oldest, generation := -1, v.newestGeneration()
	if keep == nil { // every record is sealed, so even the newest is free
		generation++
	}
	for _, x := range v.scans {
		isKept := keep != nil && keep.N == x.N
		fits := x.N < v.info.Journals && v.sizes[x.N] == size
		if !isKept && fits && x.Header.Generation < generation {
			oldest, generation = x.N, x.Header.Generation
		}
	}
	if oldest < 0 {
		return n, err
	}
	return oldest, nil
}

// rejournalStep is how many bytes of records one frame of a re-journaled segment has.
func (s *Stream) rejournalStep() int {
	return max(1, (rejournalFrame-journal.FrameSize)/s.width) * s.width
}

// freeJournal picks the journal to go on in: not the one that holds what is
// left, the one that is longest out of use, or one that isn't made yet.
func (d *dirState) freeJournal(keep *journal.Scan) int {
	best, bestGen := -1, uint64(0)
	for n := range d.info.Journals {
		if keep != nil && keep.N == n {
			continue
		}
		var gen uint64
		for _, s := range d.scans {
			if s.N == n {
				gen = s.Header.Generation
			}
		}
		// Among those that never were in use, one that is made comes first.
		if best < 0 || gen < bestGen || gen == bestGen && d.sizes[best] < 0 && d.sizes[n] >= 0 {
			best, bestGen = n, gen
		}
	}
	return best
}

// zeroOthers makes every other journal no journal (7d): one that a newer one supersedes goes
// before it, and the others at once.
func (s *Stream) zeroOthers(v *dirState, used int) error {
	scans := slices.Clone(v.scans)
	slices.SortFunc(scans, func(a, b *journal.Scan) int {
		return cmp.Compare(a.Header.Generation, b.Header.Generation)
	})
	var turn [journal.Ring]int
	for i, x := range scans {
		for _, older := range scans[:i] {
			if x.Header.First <= older.Header.First {
				turn[x.N] = max(turn[x.N], turn[older.N]+1)
			}
		}
	}
	for now := range max(1, len(scans)) {
		err := v.eachJournal(func(n int) error {
			if n == used || turn[n] != now {
				return nil
			}
			return writeHead(s.fsys, v.journalPath(n), make([]byte, min(v.sizes[n], journal.FramesAt)))
		})
		if err != nil {
			return err
		}
	}
	return nil
}
