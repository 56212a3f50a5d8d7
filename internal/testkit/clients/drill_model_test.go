//go:build unix

package clients

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// roundSize is the number of records in a round of work.
const roundSize = 3

// A cell is one program in one drill, with the model of its records. They are numbered from 0.
type cell struct {
	*drill
	program  program
	name     string
	streams  []string // the first is written or read, and the last is judged
	restarts bool
	reads    bool // the operator appends its records
	unaided  bool // it makes up for a restore by itself, and so need not tell of one
	started  bool
	ended    bool

	strings    []string     // by record
	gone       map[int]bool // the records that a procedure has taken for good
	done       map[int]bool // acknowledged to the program, or read by it
	mustBeTold bool         // of a restore
	told       bool
}

func newCell(d *drill, name string, restarts bool) *cell {
	return &cell{drill: d, name: name, streams: []string{name}, restarts: restarts, gone: map[int]bool{},
		done: map[int]bool{}}
}

func (c *cell) create(name, moreFields string) {
	if c.hasStrings {
		moreFields += " --strings sym"
	}
	c.ctl("create", c.url(name), "--field n:u64 --field id:char16 --field sym:u16 --field px:i64:2 --capacity 64",
		moreFields, c.createFlags)
}

// withKey adapts flags to executions, which have no field n.
func (c *cell) withKey(flags string) string {
	if strings.HasPrefix(c.name, "dropcopy") {
		return strings.Replace(flags, "--key n", "--key "+c.symField, 1)
	}
	return flags
}

func (c *cell) fault(format string, arguments ...any) {
	c.Errorf("FAULT %s: %s", c.name, fmt.Sprintf(format, arguments...))
	c.ended = true
	c.halt()
}

func (c *cell) halt() {
	if c.started {
		c.program.stop()
	}
	c.started = false
}

// issue adds a record to the model. Every second one has a new string, so a restore gives codes to other strings.
func (c *cell) issue() int {
	n, text := len(c.strings), ""
	if c.hasStrings {
		text = fmt.Sprint("S", n/2)
	}
	if c.hasStrings && c.has("first-string") && c.unaided {
		text = text[1:] // which a field for numbers would accept
	}
	if earlier := slices.Index(c.strings, text); earlier >= 0 && strings.Contains(c.createFlags, "compact") {
		c.gone[n-1] = true
	}
	c.strings = append(c.strings, text)
	return n
}

// due returns the records that the program has yet to store or read.
func (c *cell) due() (numbers []int) {
	for n := range c.strings {
		isNew := !c.reads && n >= len(c.strings)-roundSize
		wanted := isNew || !c.gone[n]
		if wanted && !c.done[n] {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

func timeOf(n int) time.Time { return time.Date(2026, 10, 12, 9, 30, n, 0, time.UTC) }

// message returns a record as JSON, in the first version of the schema.
func (c *cell) message(n int) string {
	sym := "0"
	if c.strings[n] != "" {
		sym = strconv.Quote(c.strings[n])
	}
	return fmt.Sprintf(`{"ts": %q, "n": %d, "id": "A-%[2]d", "sym": %s, "px": 1.25}`,
		timeOf(n).Format(time.RFC3339), n, sym)
}

// feed appends a reader's records, in the newest version.
func (c *cell) feed(first int) {
	header, rest := "ts,n,id,"+c.symField, ""
	if !c.has("-drop") {
		header, rest = header+",px", ",1.25"
	}
	if c.has("migrate-fields") {
		header, rest = header+",reference_at_the_venue", rest+","
	}
	text := header + "\n"
	for n := first; n < len(c.strings); n++ {
		text += fmt.Sprintf("%s,%d,A-%[2]d,%s%s\n", timeOf(n).Format(time.RFC3339), n, cmp.Or(c.strings[n], "0"), rest)
	}
	c.pipe(text, "append", c.url(c.streams[0]), c.learnFlag())
}

// round has the program handle some more records, and carries out the remedy of each error.
func (c *cell) round() {
	c.showBucket(false)
	for range roundSize {
		c.issue()
	}
	if c.reads {
		c.feed(len(c.strings) - roundSize)
	}
	for tries := 0; !c.ended; tries++ {
		var err error
		if !c.started {
			c.started = true
			err = c.program.start()
		}
		if err == nil {
			err = c.program.work()
		}
		if err == nil {
			return
		}
		c.halt()
		if tries == remediesMax || !c.remedy(err) {
			c.fault("no remedy helps: %v", err)
		}
	}
}

// check compares a record's string with the model, and returns its number.
func (c *cell) check(number, text string) int {
	n := must(strconv.Atoi(number))
	if cmp.Or(text, "0") != cmp.Or(c.strings[n], "0") {
		c.Errorf("FAULT %s: record %d has the string %q, and not %q", c.name, n, text, c.strings[n])
	}
	return n
}

// stored returns how often the stream has each record.
func (c *cell) stored() map[int]int {
	dump := c.ctl("dump --max-staleness 0", c.url(c.streams[len(c.streams)-1]))
	rows := must(csv.NewReader(strings.NewReader(dump)).ReadAll())
	counts := map[int]int{}
	for i := 1; i < len(rows); i++ {
		row := map[string]string{}
		for k, name := range rows[0] {
			row[name] = rows[i][k]
		}
		counts[c.check(cmp.Or(row["n"], row["exec"]), row[c.symField])]++
		if c.has("alter-add") && row["levy"] != "0.05" {
			c.Errorf("FAULT %s: %v lacks the default", c.name, row)
		}
	}
	return counts
}

// judge follows a procedure and a round, in which a reader has got all its records.
func (c *cell) judge() {
	counts := c.stored()
	for n := range c.strings {
		isLost := counts[n] == 0 && !c.gone[n]
		if isLost || counts[n] > 1 {
			c.fault("the stream has record %d %d times", n, counts[n])
			return
		}
	}
	if c.mustBeTold && !c.told && !c.unaided {
		c.fault("it was not told of the restore")
	}
	c.mustBeTold = false
}
