package importer_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/retention"
	"example.com/ledger/store"
)

func TestPriceWithoutAColumnIsRefused(t *testing.T) {
	everywhere(t, 16, func(s site) {
		o := s.file(0, 0)
		o.Files = []string{put(s.TempDir(), "trades.csv", []byte("time,id,rate,sym\n1790000000,1,1.5,A\n"))}
		if _, err := s.try(s.Context(), s.first, o); !strings.Contains(fmt.Sprint(err), "--map px=COLUMN") {
			s.Fatalf("without a column of prices: %v", err)
		}
		o.Map = append(o.Map, "px=rate")
		s.imports(s.second, o, 1, 0)
		s.has("1,15000,'A'")
	})
}

func TestFIXLogThatOverlapsDroppedRecordsIsRefused(t *testing.T) {
	fills := func(from, to int) string {
		var changes []string
		for i := from; i < to; i++ {
			changes = append(changes, fmt.Sprintf("17=X%[1]d|37=O%[1]d|11=C%[1]d|52=20261012-14:%02[1]d:00", i))
		}
		return reports(changes...)
	}
	for _, r := range []route{direct, served} {
		s := smallSite(t)
		s.load(r, importer.Options{}, fills(0, 2))
		s.stream(func(st *store.Stream) { must(st.Seal(s.Context())) })
		s.load(r, importer.Options{}, fills(2, 4))
		s.stream(func(st *store.Stream) { must(st.Retain(s.Context(), retention.Policy{BeforeSeq: 2}, false)) })

		// The log has one dropped fill, two stored ones and a new one.
		o := importer.Options{Preset: "fix", Files: []string{put(t.TempDir(), "drop.log", []byte(fills(1, 5)))}}
		for _, o.Again = range []bool{true, false} {
			if got, err := s.try(s.Context(), r, o); !errors.Is(err, importer.ErrRemoved) || got.Appended > 0 {
				t.Errorf("%s, Again %t: %+v, %v", r, o.Again, got, err)
			}
		}
		var rejects bytes.Buffer
		o.Rejects = &rejects
		got, err := s.try(s.Context(), r, o)
		if err != nil || got.Appended != 1 || got.Rejected != 1 || !strings.Contains(rejects.String(), "17=X1") {
			t.Errorf("%s, with Rejects: %+v, %v, %q", r, got, err, &rejects)
		}
		s.load(r, importer.Options{Accept: []string{"overlap"}}, fills(0, 1))
	}
}
