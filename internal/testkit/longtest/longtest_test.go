package longtest

import (
	"flag"
	"slices"
	"strconv"
	"testing"
)

// A skipRecorder notes a skip without ending the test.
type skipRecorder struct {
	testing.TB
	skipped bool
}

func (r *skipRecorder) Skip(...any) { r.skipped = true }

func setShort(t *testing.T, short bool) {
	t.Helper()
	if err := flag.Set("test.short", strconv.FormatBool(short)); err != nil {
		t.Fatal(err)
	}
}

// A mistake here would silently take tests out of every run.
func TestTiers(t *testing.T) {
	defer setShort(t, testing.Short())
	t.Setenv(emulatedVariable, "")
	skippedIfShort := []string{"MoreCases", "Only", "Slow", "SlowSequential"}
	if RaceDetector {
		skippedIfShort = []string{"MoreCases", "Only", "Sequential", "SlowSequential"}
	}
	declarations := map[string]func(testing.TB){
		"MoreCases": MoreCases, "Only": Only, "Sequential": Sequential, "Slow": Slow, "SlowSequential": SlowSequential,
		"NotEmulated": func(t testing.TB) { NotEmulated(t, TruncatesMapping) },
	}
	all := []int{0, 1, 2, 3}
	for _, c := range []struct {
		short   bool
		long    string
		tier    string
		sample  []int
		skipped []string
	}{
		{true, "", "short", []int{0, 3}, skippedIfShort},
		{true, "1", "short", []int{0, 3}, skippedIfShort},
		{false, "", "full", all, []string{"Only"}},
		{false, "1", "long", all, nil},
	} {
		setShort(t, c.short)
		t.Setenv(longVariable, c.long)
		if got := Pick("short", "full", "long"); got != c.tier {
			t.Errorf("the %s tier picks %s", c.tier, got)
		}
		if got := Sample(all, 3); !slices.Equal(got, c.sample) {
			t.Errorf("the %s tier samples %v, want %v", c.tier, got, c.sample)
		}
		if Flag("test.short", 1, 2) != 2 || Flag("not.given", 1, 2) != Short(1, 2) {
			t.Errorf("the %s tier confuses a given flag with a default", c.tier)
		}
		for name, declare := range declarations {
			r := &skipRecorder{TB: t}
			declare(r)
			if r.skipped != slices.Contains(c.skipped, name) {
				t.Errorf("in the %s tier, %s skips: %v", c.tier, name, r.skipped)
			}
		}
	}
}
