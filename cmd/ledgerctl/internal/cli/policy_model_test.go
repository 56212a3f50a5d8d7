package cli

import (
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/ports"
)

// An operatedStream has one record in each segment, so the model of a policy is a filter of records.
type operatedStream struct {
	workspace
	random *rand.Rand
	dir    string
	key    string // the flag, if the stream is signed
	ages   []int  // of the records that must be there, in days
	maxAge int    // of the policy, or 0
	steps  int
}

// says runs a command, which may end in "< FILE", and returns its notes.
func (s *operatedStream) says(line string) string {
	s.Helper()
	s.Log(line)
	line, input, _ := strings.Cut(strings.ReplaceAll(line, "DIR", s.dir), " < ")
	in, err := os.Open(cmp.Or(input, os.DevNull))
	s.check(err)
	defer func() { s.check(in.Close()) }()
	var errs strings.Builder
	if code := Run(s.Context(), strings.Fields(line), in, io.Discard, &errs); code != 0 {
		s.Fatalf("%s: exit code %d: %s", line, code, &errs)
	}
	return errs.String()
}

func (s *operatedStream) keptBy(days int) []int {
	return slices.DeleteFunc(slices.Clone(s.ages), func(age int) bool { return days > 0 && age >= days })
}

// expectCount requires that the numbers which the pattern finds add up to the records that the policy selects.
func (s *operatedStream) expectCount(said, pattern string) {
	s.Helper()
	sum := 0
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(said, -1) {
		n, _ := strconv.Atoi(match[1])
		sum += n
	}
	if want := len(s.ages) - len(s.keptBy(s.maxAge)); sum != want {
		s.Errorf("the command names %d records, want %d: %s", sum, want, said)
	}
}

func (s *operatedStream) setPolicy() {
	s.maxAge = []int{0, 0, 1, 20, 40, 100}[s.random.IntN(6)]
	rule := "--keep-all"
	if s.maxAge > 0 {
		rule = fmt.Sprintf("--max-age %dd", s.maxAge)
	}
	s.expectCount(s.says("alter DIR "+rule+s.key), `will drop (\d+) record`)
}

func (s *operatedStream) newFile() (name string, ages []int) {
	text := "ts,age\n"
	for range 6 {
		age := s.random.IntN(60)
		ages = append(ages, age)
		text += fmt.Sprintf("%s,%d\n", time.Now().UTC().AddDate(0, 0, -age).Add(-time.Hour).Format(time.RFC3339Nano), age)
	}
	name = fmt.Sprint(s.steps, ".csv")
	s.check(os.WriteFile(name, []byte(text), 0o600))
	return name, ages
}

func (s *operatedStream) write() {
	name, ages := s.newFile()
	s.ages = append(s.ages, ages...)
	line := "import DIR --preset csv --time-column ts --accept overlap " + name + s.key
	if isPartitions(s.dir) { // an import would need larger segments
		line = "append DIR --defaults" + s.key + " < " + name
	}
	said := s.says(line) + s.says("seal DIR"+s.key)
	s.expectCount(said, `dropped (\d+) record.*max-age`)
	s.ages = s.keptBy(s.maxAge)
}

func (s *operatedStream) retain() {
	s.says("retain DIR --max-age 50d" + s.key)
	s.ages = s.keptBy(50)
}

func (s *operatedStream) replace() {
	next := fmt.Sprint("s", s.steps)
	switch s.random.IntN(4) {
	case 0:
		s.expectCount(s.says("backup DIR "+next), `(?s)will drop.*? (\d+) record.*alter `+next+` --keep-all`)
	case 1:
		s.says("migrate DIR " + next + " --layout columns" + s.key)
	case 2:
		s.check(os.CopyFS(next, os.DirFS(s.dir)))
	default:
		s.check(os.Rename(s.dir, next))
	}
	s.dir = next
}

// maintain runs the commands whose job is not to delete.
func (s *operatedStream) maintain() {
	name, _ := s.newFile()
	s.says("import DIR --preset csv --time-column ts --dry-run " + name)
	s.says("alter DIR --layout " + layouts[s.random.IntN(len(layouts))] + s.key)
	s.says("tier set DIR " + s.bucketURL(fmt.Sprint("bucket", s.steps)) + s.key)
	s.says("tier set DIR --off" + s.key)
	s.says("retain DIR --max-age 1d --dry-run")
	s.says("consumers DIR --name risk --position 0")
	s.says("repair DIR --apply")
	s.says("verify DIR")
	if s.key != "" {
		s.says("evidence checkpoint DIR --key venue.key")
	}
}

func (s *operatedStream) addField() {
	s.says(fmt.Sprintf("alter DIR --add f%d:u8=0%s", s.steps, s.key))
}

func (s *operatedStream) sign() {
	if s.key == "" {
		s.says("evidence keygen venue")
		s.says("evidence init DIR --key venue.key")
		s.key = " --evidence-key venue.key"
	}
}

func (s *operatedStream) step(f func()) {
	s.steps++
	f()
	var got []int
	for _, text := range strings.Fields(s.run("dump " + s.dir + " --columns age --partial"))[1:] {
		age, _ := strconv.Atoi(text)
		got = append(got, age)
	}
	slices.Sort(got)
	slices.Sort(s.ages)
	if !slices.Equal(got, s.ages) {
		s.Fatalf("the stream has records of the ages %v, want %v", got, s.ages)
	}
}

// TestCommandsDeleteOnlyWhenAsked changes the policy between any two commands. A record is gone exactly if a command
// that deletes has run while a rule in force selected it, and every preview has the number that would go.
func TestCommandsDeleteOnlyWhenAsked(t *testing.T) {
	longtest.Slow(t)
	for seed := range longtest.Pick(2, 4, 50) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := &operatedStream{workspace: newWorkspace(t), random: rand.New(rand.NewPCG(uint64(seed), 0)), dir: "s"}
			s.says("create DIR --field age:u32 --capacity 1" + []string{"", " --partitions 2 --key age"}[seed%2])
			s.step(s.write)
			steps := []func(){s.write, s.retain, s.replace, s.maintain, s.addField, s.sign}
			for _, i := range s.random.Perm(2 * len(steps)) {
				for range s.random.IntN(3) {
					s.step(s.setPolicy)
				}
				s.step(steps[i%len(steps)])
			}
			s.check(os.Mkdir("node", 0o700))
			s.step(func() {
				s.check(os.Rename(s.dir, "node/s"))
				s.dir = "node/s"
				s.says("cluster create node --node " + ports.Reserve(t) + s.key)
			})
		})
	}
}
