package months

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/report"
)

// eagerly returns a context whose queries and drops leave marks, although the streams are small.
func eagerly(ctx context.Context, m *memo.Memo) context.Context {
	return memo.With(ctx, &memo.Use{Memo: m, IsEager: true})
}

// markedReaders stand for processes that ask often, or hardly ever. So the marks and positions that they remember are
// behind by different numbers of records, drops and restores.
type markedReaders struct {
	rng           *rand.Rand
	often, seldom memo.Memo
}

// compare asks some questions with a reader's marks, or with only those in the stream's folder.
func (r *markedReaders) compare(s *site, when string, q question) {
	var m *memo.Memo
	switch r.rng.IntN(16) {
	case 0, 1, 2, 3:
		m = &r.often
	case 4:
		m = &r.seldom
	case 5:
		m = new(memo.Memo)
	default:
		return
	}
	if r.rng.IntN(4) == 0 {
		q = narrowed(q)
	}
	want, got := s.answer(memo.With(s.t.Context(), &memo.Use{IsOff: true}), q), s.answer(eagerly(s.t.Context(), m), q)
	if got != want {
		s.t.Fatalf("%s: %v\nwithout marks:\n%s\nwith marks:\n%s", when, q, want, got)
	}
}

// narrowed returns the question for one symbol.
func narrowed(q question) question {
	args := report.Args{"where": fmt.Sprintf("sym == %q", symbols[0])}
	maps.Copy(args, q.args)
	return question{q.stream, q.query, args}
}

func (s *site) answer(ctx context.Context, q question) string {
	table, err := s.stream(q.stream).Query(ctx, q.query, q.args)
	if table == nil {
		return err.Error()
	}
	rows := rowsOf(table)
	// The orders of a set are listed as its partitions are merged. With late records, that depends on which are read.
	if q.query == "orders" && s.stream(q.stream).Partitions() > 0 {
		slices.Sort(rows)
	}
	return fmt.Sprintln(strings.Join(rows, "\n"), errors.Is(err, report.ErrUndecided))
}

// cacheFiles returns those of all streams.
func (s *site) cacheFiles() (files []string) {
	s.check(filepath.WalkDir(s.dir, func(path string, _ fs.DirEntry, _ error) error {
		if filepath.Base(filepath.Dir(path)) == metafile.Cache {
			files = append(files, path)
		}
		return nil
	}))
	return files
}

// cutPower does to the caches what a power cut may do to files that were never synced.
func (s *site) cutPower(rng *rand.Rand) {
	for _, path := range slices.DeleteFunc(s.cacheFiles(), func(string) bool { return rng.IntN(2) == 0 }) {
		s.check(os.Truncate(path, rng.Int64N(1+must(os.Stat(path)).Size())))
	}
}
