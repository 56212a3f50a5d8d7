//go:build unix

package clients

import (
	"encoding/binary"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/shapes"
)

var update = flag.Bool("update", false, "rewrite the generated parts of the clients and the manual")

const pythonSources = root + "/python/src/ledger_client"

// codeNames has the name in Java and Python of each error of the wire, in the order of their codes.
const codeNames = `PROTOCOL CHECKSUM UNAUTHORIZED ACCESS READ_ONLY OVERLOADED SHUTDOWN ABORTED NO_HANDLE CANCELED
	DEADLINE PRODUCER_BUSY FENCED REWOUND CHANGED NOT_LEADER DIVERGED STALE DROPPED POISONED NO_SPACE BUSY SEQ_MISMATCH
	BATCH_SIZE TOO_LARGE NOT_DURABLE EXISTS INVALID_NAME LOCKED VERSION UNREADABLE NUMBER_IN_USE OLD_DUPLICATE
	INVALID_OPTION RANGE CLOSED NOT_FOUND CORRUPT NUMBER_GAP FORGOTTEN CONSUMER_BUSY CONSUMER_REMOVED CONSUMER_MOVED
	WRONG_PARTITION SCHEMA_CHANGED NEEDS_MIGRATION NO_SUCH_VERSION NO_SIGNER DUPLICATE_KEY KEYS_GONE`

// constants has lines such as "HELLO = 1".
type constants []string

func (c constants) lines(format string) string {
	var out strings.Builder
	for _, line := range c {
		fmt.Fprintf(&out, format+"\n", line)
	}
	return out.String()
}

func upperSnake(name string) string {
	return strings.ToUpper(regexp.MustCompile(`([a-z]|ID)([A-Z])`).ReplaceAllString(name, "${1}_$2"))
}

// sourceOf returns the files of the repository that match a pattern, without tests.
func sourceOf(pattern string) string {
	var all strings.Builder
	for _, file := range must(filepath.Glob(filepath.Join(root, pattern))) {
		if !strings.HasSuffix(file, "_test.go") {
			all.Write(must(os.ReadFile(file)))
		}
	}
	return all.String()
}

// declared returns the constants of a Go type whose names begin with that of the type.
func declared(pattern, kind string) (c constants) {
	declaration := regexp.MustCompile(`\s` + kind + `(\w+) +` + kind + ` = (\d+)`)
	for _, m := range declaration.FindAllStringSubmatch(sourceOf(pattern), -1) {
		c = append(c, upperSnake(m[1])+" = "+m[2])
	}
	return c
}

func errorCodes(t *testing.T) (c constants) {
	var codes []protocol.Code
	for code := range protocol.Code(1024) {
		if len((&protocol.Error{Code: code}).Unwrap()) > 0 {
			codes = append(codes, code)
		}
	}
	names := strings.Fields(codeNames)
	if len(names) != len(codes) {
		t.Fatalf("codeNames has %d names for the %d codes %v", len(names), len(codes), codes)
	}
	for i, name := range names {
		c = append(c, fmt.Sprintf("%s = %d", name, codes[i]))
	}
	return c
}

func welcomeFlags() (c constants) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[protocol.Welcome]()) {
		if field.Type.Kind() == reflect.Bool {
			var m protocol.Welcome
			reflect.ValueOf(&m).Elem().FieldByIndex(field.Index).SetBool(true)
			bit := binary.LittleEndian.Uint16(protocol.Append(nil, 0, &m)[protocol.HeaderSize+2:])
			c = append(c, fmt.Sprintf("HAS_%s = %d", upperSnake(field.Name), bit))
		}
	}
	return c
}

// spellings returns the quoted spellings of each code of a field. Its own name is the first.
func spellings(field string) (c constants) {
	source := sourceOf("shapes/*.go") + sourceOf("internal/format/sideword/*.go")
	words := regexp.MustCompile(`"([a-z][a-z -]*)"`).FindAllStringSubmatch(source, -1)
	for code, name := range shapes.NamesOf(field) {
		names := []string{name}
		for _, m := range words {
			word := strings.NewReplacer("-", "", " ", "").Replace(m[1])
			if n, ok := shapes.ParseCode(field, word); ok && n == uint64(code) && !slices.Contains(names, word) {
				names = append(names, word)
			}
		}
		c = append(c, `"`+strings.Join(names, " ")+`"`)
	}
	return c
}

// generated checks, or with -update writes, the lines of a file between the test's two marks.
func generated(t *testing.T, file, want string) {
	marks := regexp.MustCompile(`Begin of what ` + t.Name() + `.*\n((?s:.*?)).*End of what ` + t.Name())
	source := string(must(os.ReadFile(file)))
	switch at := marks.FindStringSubmatchIndex(source); {
	case at == nil:
		t.Errorf("%s lacks the marks", file)
	case source[at[2]:at[3]] == want:
	case *update:
		mustSucceed(os.WriteFile(file, []byte(source[:at[2]]+want+source[at[3]:]), 0o600))
	default:
		t.Errorf("%s is out of date: run go test ./internal/testkit/clients -run %s -update", file, t.Name())
	}
}

func TestConstants(t *testing.T) {
	types, items := declared("internal/remote/protocol/*.go", "Type"), declared("internal/remote/wirecall/*.go", "Kind")
	codes, flags := errorCodes(t), welcomeFlags()
	limits := constants{fmt.Sprint("BODY_MAX = ", protocol.BodyMax), fmt.Sprint("CREDIT = ", protocol.CreditDefault)}

	const member = "    static final int %s;"
	generated(t, javaSources+"/Wire.java", limits.lines(member)+"\n    // Frame types.\n"+types.lines(member)+
		"\n    // Flags of Welcome.\n"+flags.lines(member)+"\n    // Error codes.\n"+codes.lines(member))
	generated(t, javaSources+"/Call.java", items.lines(member))
	generated(t, pythonSources+"/_wire.py", limits.lines("%s")+"\n# Flags of Welcome.\n"+flags.lines("%s")+
		"\n\nclass Type(IntEnum):\n"+types.lines("    %s")+"\n\nclass Code(IntEnum):\n"+codes.lines("    %s")+"\n\n")
	generated(t, pythonSources+"/_call.py", items.lines("    %s"))

	var inJava, inPython strings.Builder
	for _, field := range []string{"side", "kind"} {
		name, list := strings.ToUpper(field)+"S", spellings(field)
		fmt.Fprintf(&inJava, "    private static final List<String> %s = List.of(\n%s);\n", name,
			strings.TrimSuffix(list.lines("            %s,"), ",\n"))
		fmt.Fprintf(&inPython, "_%s = [\n%s]\n", name, list.lines("    %s,"))
	}
	generated(t, javaSources+"/Codes.java", inJava.String())
	generated(t, pythonSources+"/_named_codes.py", inPython.String())
}
