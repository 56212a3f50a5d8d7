package importer_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// dropCopy returns the lines of a log of five days and two sessions, whose IDs begin again each day, and the fills that
// it reports. The log repeats fills in every way that a sender does.
func dropCopy(random *rand.Rand) (lines, fills []string) {
	for day := range 5 {
		now := time.Date(2026, 10, 12+day, 14, 0, 0, 0, time.UTC)
		numbers, filled := map[string]int{}, map[string]int{}
		send := func(sender, body string) {
			numbers[sender]++
			now = now.Add(time.Second)
			header := fmt.Sprintf("35=8|34=%d|49=%s|56=D|52=%s|", numbers[sender], sender, fixlog.Stamp(now))
			lines = append(lines, fixlog.Message("FIX.4.4", header+body)+"\n")
		}
		for id := range 12 {
			for _, sender := range []string{"V", "W"} {
				order, qty := random.IntN(3), 1+random.IntN(2)
				filled[fmt.Sprint(sender, order)] += qty
				body := fmt.Sprintf("17=%d|37=%d|55=S%[2]d|54=1|31=10|32=%d|14=%d|60=%s|", id, order, qty,
					filled[fmt.Sprint(sender, order)], fixlog.Stamp(now))
				fills = append(fills, fmt.Sprintf("%s>D,%s,%d,%d", sender, now.Format("20060102"), id, qty))
				send(sender, body+[]string{"150=F", "150=F|43=Y"}[random.IntN(2)])
				if repeat := random.IntN(8); repeat < 4 {
					send(sender, body+[]string{"150=F|43=Y", "150=F|97=Y", "150=I", "150=1|20=3"}[repeat])
				}
				if random.IntN(10) == 0 {
					numbers[sender] = 0
				}
			}
		}
	}
	slices.Sort(fills)
	return lines, fills
}

func executionsEverywhere(t *testing.T, f func(site)) {
	for _, partitions := range []int{0, 2} {
		for _, routes := range routePairs(partitions) {
			t.Run(fmt.Sprint(partitions, routes), func(t *testing.T) {
				t.Parallel()
				s := site{t, t.TempDir(), partitions, routes[0], routes[1]}
				c := store.Config{Schema: shapes.ExecutionSchema(), Capacity: 32, Durability: stream.Os}
				if partitions > 0 {
					c.Partitions, c.Key = partitions, "sym"
				}
				s.with(direct, func(db *store.Store) { must(0, db.Create(t.Context(), "s", c)) })
				f(s)
			})
		}
	}
}

// shrinkIfShort creates a small stream of executions in the short tier. Otherwise the first import creates a stream of
// the default capacity, which costs far more than importing a few reports.
func (s site) shrinkIfShort() {
	if testing.Short() {
		c := store.Config{Schema: shapes.ExecutionSchema(), Capacity: 256}
		s.with(direct, func(db *store.Store) { must(0, db.Create(s.Context(), "s", c)) })
	}
}

func (s site) holdsFills(want []string) {
	s.Helper()
	isState := func(record string) bool { return strings.Contains(record, ",,") } // a status came before its fills
	got := slices.DeleteFunc(s.columns("session day exec qty"), isState)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.Fatalf("%d fills, want %d:\n%q\n%q", len(got), len(want), got, want)
	}
}

// Overlapping pieces of a log, in any order and by any route, give each fill once.
func TestFIXCountsEachFillOnce(t *testing.T) {
	longtest.Slow(t)
	for seed := range longtest.Pick(1, 1, 4) {
		executionsEverywhere(t, func(s site) {
			random := rand.New(rand.NewPCG(uint64(seed), uint64(s.partitions)))
			lines, fills := dropCopy(random)
			piece := func() string {
				from := random.IntN(len(lines))
				return strings.Join(lines[from:from+1+random.IntN(len(lines)-from)], "")
			}
			check := func(_ importer.Report, _ string, err error) {
				if err != nil {
					s.Fatal(err)
				}
			}
			check(s.importLogs(s.first, importer.Options{}, piece(), piece(), piece()))
			check(s.importLogs(s.second, importer.Options{Files: []string{"-"}, Stdin: strings.NewReader(piece())}))
			random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
			for _, r := range []route{s.second, s.first} {
				check(s.importLogs(r, importer.Options{}, strings.Join(lines, "")))
				s.holdsFills(fills)
			}
		})
	}
}

// A complete log gives no note, whether it comes at once or in overlapping parts. The exception is that its few values
// make some fills look like those of another session or day.
func TestFIXCompleteLogHasNoNotes(t *testing.T) {
	longtest.Slow(t)
	twins := regexp.MustCompile("fills with the .* of one .*; if they are .*\n")
	lines, fills := dropCopy(rand.New(rand.NewPCG(1, 1)))
	for _, size := range []int{len(lines), 25} {
		s := site{T: t, root: t.TempDir()}
		s.shrinkIfShort()
		for from := 0; from < len(lines); from += size {
			log := strings.Join(lines[max(from-5, 0):min(from+size, len(lines))], "")
			_, notes, err := s.importLogs(direct, importer.Options{}, log, "\n"+log)
			if err != nil || twins.ReplaceAllString(notes, "") != "" {
				t.Errorf("from line %d: %q, %v", from, notes, err)
			}
		}
		s.holdsFills(fills)
	}
}

// Another client imports an overlapping log between the check and the first append, or between two batches.
func TestFIXImportThatIsOvertaken(t *testing.T) {
	longtest.Slow(t)
	lines, fills := dropCopy(rand.New(rand.NewPCG(2, 2)))
	logs := func(lines []string) importer.Options {
		file := put(t.TempDir(), "drop.log", []byte(strings.Join(lines, "")))
		return importer.Options{Preset: "fix", Files: []string{file}}
	}
	for step := 1; step <= 3; step++ {
		s := site{T: t, root: t.TempDir()}
		s.with(served, func(db *store.Store) {
			c := store.Config{Schema: shapes.ExecutionSchema(), Capacity: 16, Durability: stream.Os}
			must(0, db.Create(t.Context(), "s", c))
			var fast importer.Report
			overtaken := hooked(db, step, func() { fast = must(importer.Import(t.Context(), db, "s", logs(lines[100:]))) })
			slow := must(importer.Import(t.Context(), overtaken, "s", logs(lines)))
			if fast.Appended == 0 || int(fast.Appended+slow.Appended) != len(fills) {
				t.Errorf("step %d: %+v and %+v", step, fast, slow)
			}
		})
		s.holdsFills(fills)
	}

	s, o := site{T: t, root: t.TempDir()}, logs(lines)
	must(s.try(t.Context(), direct, logs(lines[:10])))
	o.Map = []string{"prior=41"}
	overtake := func() { must(s.try(t.Context(), direct, logs(lines[100:]))) }
	o.Note = func(string) { // that no record has an ID in prior, which ends the check
		overtake()
		overtake = func() {}
	}
	must(s.try(t.Context(), direct, o))
	s.holdsFills(fills)
}
