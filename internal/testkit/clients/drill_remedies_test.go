//go:build unix

package clients

import (
	"regexp"
	"strings"
)

// remediesMax is how often a program may stop in one round.
const remediesMax = 6

// A remedy is what the operator does before restarting a program that has stopped. Any other stop is a fault.
type remedy struct {
	// These are patterns for the cell, for a procedure, the stream's flags or "impatient", and for the error.
	program, cause, says string
	do                   func(c *cell, match []string)
}

func restartOnly(*cell, []string)     {}
func noteRestore(c *cell, _ []string) { c.told = true }

// refused ends a cell whose combination is not supported.
func refused(c *cell, _ []string) { c.ended = true }

func setSink(setting string) func(*cell, []string) {
	return func(c *cell, _ []string) { c.program.(*drillSink).set(setting) }
}

const (
	otherCluster = "belongs to .*cluster.*restart this program"
	fieldLost    = "migrate-drop|alter-drop.*migrate" // a copy has only the newest version of the schema
	timedOut     = "gave up|deadline|does not respond"
)

var remedies = []remedy{
	{"python-unique", "", "the client has no unique keys", refused},
	{"unique", "partitions|compact-by|retention", "(?i)allow_?gaps", refused}, // it cannot know every key
	{"replay|python-consumer", "partitions", "set of partitions|partition set", refused},
	{"replay|sink", "compact-by", "compacted", refused},
	{"consumer|writer|unique|replay", "migrate-unit|" + fieldLost, "mismatch|different schema", refused},
	{"dropcopy", "migrate-(fields|unit)|" + fieldLost, "FIX needs a stream with", refused},

	{"source|replay", "", "belongs to .*cluster.*(After a migration|Options.Start)", func(c *cell, _ []string) {
		c.fault("the advice is wrong for a new cluster")
	}},
	{"source|dropcopy", "restore|migrate", otherCluster, restartOnly}, // they then find out what was lost
	{"", "restore|migrate", otherCluster, noteRestore},

	{"", "new-token", "(?i)error access|token|credential", restartOnly},
	{"", "unreachable-bucket", "bucket: ", func(c *cell, _ []string) { c.showBucket(true) }},
	{"writer|unique", "impatient", timedOut + "|unknown", restartOnly},
	{"consumer", "impatient", timedOut, restartOnly}, // at its start: work does not stop for this
	{"writer|unique|replay", "restore", "went back|out of sequence|were reused", noteRestore},
	{"consumer|writer|unique|replay", "migrate", "error changed|replaced|another stream|is a set of", restartOnly},
	{"writer|unique", "grow", "belongs to partition", restartOnly},

	{"sink-skips", "", `offset \d+: n:u64`, func(c *cell, _ []string) { c.program.(*drillSink).skip() }},
	{"sink", "migrate-fields", "symbol is null or missing", setSink("ledger.renamed.fields=sym:symbol")},
	{"sink", "migrate-fields", "ledger.optional.fields", setSink("ledger.optional.fields=reference_at_the_venue")},
	{"sink", fieldLost, "ledger.ignored.fields", setSink("ledger.ignored.fields=px")},
	{"source", "restore", `(\S+): Kafka has records .*"seq": (\d+)`, func(c *cell, match []string) {
		c.told = true
		c.program.(*drillSource).setOffset(match[1], match[2])
	}},
	{"source", "migrate", "After a migration", func(c *cell, _ []string) { c.program.(*drillSource).followMove() }},
	{"dropcopy", "restore|migrate", `stream\.json`, func(c *cell, _ []string) {
		c.told = true
		c.program.(*drillDropCopy).importLogs()
	}},
	{"dropcopy", "", "the session has not advanced", restartOnly}, // as its supervisor does
}

// remedy reports whether an error has one, and carries that out.
func (c *cell) remedy(err error) bool {
	causes := strings.Join(c.applied, " ") + c.createFlags
	if c.isImpatient() {
		causes += " impatient"
	}
	for _, r := range remedies {
		match := regexp.MustCompile(r.says).FindStringSubmatch(err.Error())
		if match != nil && must(regexp.MatchString(r.program, c.name)) && must(regexp.MatchString(r.cause, causes)) {
			c.Logf("%s has stopped: %v", c.name, err)
			r.do(c, match)
			return true
		}
	}
	return false
}
