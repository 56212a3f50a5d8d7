//go:build unix

package clients

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/remote/scanargs"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// A scanDoor is a way to start a scan.
type scanDoor struct {
	name    string
	offered []string          // the names that it declares
	renamed map[string]string // by option
	reasons map[string]string // why it has no such option
}

// namesIn returns the first group of each match of a pattern in the sections of a file.
func namesIn(file, section, pattern string) (names []string) {
	sections := regexp.MustCompile("(?s)"+section).FindAllString(sourceOf(file), -1)
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(strings.Join(sections, "\n"), -1) {
		names = append(names, m[1])
	}
	return names
}

func scanDoors() []scanDoor {
	const typos, remote = "no: it catches typing errors", "no: needs the directory"
	client := map[string]string{"allow_unknown": "always", "spin": remote}
	library := map[string]string{"allow_unknown": "always", "spin": "no: poll instead"}
	routed := namesIn("server/httpapi/routes.go", `append\(scanParams\(\).*?produces`, `param\{"(\w+)"`)
	for _, p := range scanargs.Params() {
		routed = append(routed, p.Name)
	}
	return []scanDoor{
		{"`dump`, `tail`", namesIn("docs/reference/cli.md", `## ledgerctl (dump|tail)\n.*?\n## `,
			"(?m)(?:^ +(?:-\\w, )?|`)--([a-z-]+)"), // its own flags, and the shared ones
			map[string]string{"last": "lines"},
			map[string]string{"allow_unknown": typos, "resume": "no: a consumer keeps the place"}},
		{"HTTP", routed, map[string]string{"resume": "next"}, map[string]string{"allow_unknown": typos, "spin": remote}},
		{"Python", namesIn("python/src/ledger_client/_stream.py", `def read\(.*?\) ->|def tail\(`, `(\w+)[:(]`),
			map[string]string{"from": "start", "to": "end", "follow": "tail"}, client},
		{"Java", namesIn("java/client/src/main/java/com/example/ledger/Scan.java", `.+`, `public Scan (\w+)`),
			map[string]string{"amendments": "net"}, client},
		{"C", namesIn("libledger/include/ledger.h", `---- Reading.*? ledger_scan\(`, `(\w+)=`),
			map[string]string{"resume": "cursor"}, library},
		{"Rust", namesIn("libledger/rust/src/options.rs", `impl Scan\w* \{.*?\n\}|pub fn filter`, `pub fn (\w+)`),
			map[string]string{"resume": "cursor", "amendments": "net", "where": "filter"}, library},
	}
}

// TestScanOptions checks that each door declares each field of a ScanRequest or has a reason, and writes the table.
func TestScanOptions(t *testing.T) {
	doors := scanDoors()
	var table strings.Builder
	table.WriteString("\n| Go |")
	for _, door := range doors {
		fmt.Fprintf(&table, " %s |", door.name)
	}
	table.WriteString("\n|" + strings.Repeat(" --- |", 1+len(doors)))
	plumbing := []string{"Params", "Checkpoints", "AmendmentsTo"}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[store.ScanRequest]()) {
		if !field.IsExported() || field.Type.Kind() == reflect.Func || slices.Contains(plumbing, field.Name) {
			continue
		}
		row := fmt.Sprintf("\n| `%s` |", field.Name)
		differs := false
		option := strings.ToLower(upperSnake(field.Name))
		for _, door := range doors {
			name, reason := cmp.Or(door.renamed[option], option), door.reasons[option]
			if slices.Contains(door.offered, name) == (reason != "") {
				t.Errorf("%s must either offer %s or have a reason", door.name, name)
			}
			row += fmt.Sprintf(" %s |", cmp.Or(reason, "`"+name+"`"))
			differs = differs || name != option || reason != ""
		}
		if differs {
			table.WriteString(row)
		}
	}
	generated(t, root+"/docs/locations.md", table.String()+"\n\n")
}

func TestNoScanParamIsIgnored(t *testing.T) {
	for _, p := range scanargs.Params() {
		value := cmp.Or(map[report.Type]string{report.Time: "-5us"}[p.Type], "1")
		r := must(scanargs.Parse(report.Args{p.Name: value}, schema.Microsecond))
		for field, got := range reflect.ValueOf(r).Fields() {
			if got.IsZero() == strings.EqualFold(upperSnake(field.Name), p.Name) {
				t.Errorf("with %s, %s is %v", p.Name, field.Name, got)
			}
		}
	}
}
