package mutants

import (
	"flag"
	"slices"
	"strconv"
	"testing"
)

var plantTurn = flag.Int("plant.turn", 0,
	"plant the share of the faults that is due after this many commits, and only a few of -plant.changed")

// CI keeps no state, and a landing adds any number of commits. So the commit count moves a window over
// the list, slowly enough that landings of up to commitsPerFault × windowFaults commits skip no fault.
const (
	commitsPerFault  = 3
	windowFaults     = 30
	changedFaultsMax = 5 // bounds the time of a landing that changes many files
)

// due returns the faults to plant at a commit count: the window, and some changed faults outside it.
func due(all, changed []mutant, commits int) []mutant {
	chosen := ring(all, commits/commitsPerFault, windowFaults)
	changed = slices.DeleteFunc(slices.Clone(changed), func(m mutant) bool {
		return slices.ContainsFunc(chosen, func(c mutant) bool { return c.line == m.line })
	})
	return append(chosen, ring(changed, commits, changedFaultsMax)...)
}

// ring returns at most n faults from position start on. The first fault follows the last.
func ring(all []mutant, start, n int) (part []mutant) {
	for i := range min(n, len(all)) {
		part = append(part, all[(start+i)%len(all)])
	}
	return part
}

func TestRotationCoversEveryFault(t *testing.T) {
	all := list(t)
	for _, landing := range []int{1, 7, 50, commitsPerFault * windowFaults} {
		t.Run(strconv.Itoa(landing), func(t *testing.T) {
			planted := map[int]bool{}
			for commits := 1000; commits < 1000+commitsPerFault*len(all); commits += landing {
				for _, m := range due(all, nil, commits) {
					planted[m.line] = true
				}
			}
			if len(planted) != len(all) {
				t.Errorf("one cycle plants %d of %d faults", len(planted), len(all))
			}
		})
	}
}

func TestRotationIsBounded(t *testing.T) {
	all := list(t)
	chosen, distinct := due(all, all, 1000), map[int]bool{}
	for _, m := range chosen {
		distinct[m.line] = true
	}
	if want := windowFaults + changedFaultsMax; len(chosen) != want || len(distinct) != want {
		t.Errorf("a change of every file plants %d faults, %d distinct; want %d", len(chosen), len(distinct), want)
	}
}
