package documented

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"
)

// A language has one namespace, because its pages do not say to which class a method belongs.
type language struct {
	name           string
	pages, sources []string // patterns of paths
	declarations   []string // patterns whose first group is a public name
}

const clientReference = "docs/reference/clients.md"

var languages = []language{
	{
		name:    "python",
		pages:   []string{"docs/python.md", "docs/sql.md", "docs/reference/sql.md", clientReference, "python/README.md"},
		sources: []string{"python/src/ledger_client/*.py"},
		declarations: []string{
			`(?m)^(?:    )?(?:def|class) ([A-Za-z]\w*)`,
			`[(,\s]([a-z]\w*): [\w\[\]| .,]+? = `, // an optional argument
			`self\.([a-z]\w*): `,                  // an attribute
		},
	},
	{
		name:    "java",
		pages:   []string{"docs/java.md", clientReference, "java/README.md"},
		sources: []string{"java/client/src/main/java/com/example/ledger/*.java"},
		declarations: []string{
			`public (?:[\w-]+ )*(?:class|@?interface|record|enum) (\w+)`,
			`(?m)^\s*public [^=(\n]* (\w+)\(`,
		},
	},
	{
		name:         "kafka",
		pages:        []string{"docs/kafka.md", clientReference, "java/README.md"},
		sources:      []string{"java/kafka/src/main/java/com/example/ledger/kafka/*.java"},
		declarations: []string{`"(ledger\.[a-z.]+)"`, `public (?:final )?class (\w+)`},
	},
	{
		name:    "c",
		pages:   []string{"docs/c.md", clientReference, "libledger/README.md", "examples/c*/*"},
		sources: []string{"libledger/include/*"},
		declarations: []string{
			`\b((?:ledger|LEDGER)_\w+)`,
			`(?m)^\s*(?:class|struct) (\w+)`,
			`(?m)^ {0,4}[\w:<>\[\]*& ]+ [*&]?(\w+)\(.*\{`, // a function of the C++ header
		},
	},
	{
		name:         "rust",
		pages:        []string{"docs/c.md", clientReference, "libledger/README.md", "examples/rust/src/*"},
		sources:      []string{"libledger/rust/src/*.rs"},
		declarations: []string{`pub (?:unsafe |const )*(?:fn|struct|enum|trait|const) (\w+)`},
	},
}

func (l language) survey(t *testing.T, tree fs.FS, declared, shown names) {
	var code strings.Builder
	for name, text := range files(t, tree, l.pages...) {
		code.WriteString(codeOf(name, text))
	}
	words := wordsOf(code.String())
	for _, pattern := range l.declarations {
		declaration := regexp.MustCompile(pattern)
		for _, source := range files(t, tree, l.sources...) {
			for _, name := range submatches(declaration, source) {
				declared[l.name+" "+name] = true
				if words[name] {
					shown[l.name+" "+name] = true
				}
			}
		}
	}
}

var (
	definedFlag = regexp.MustCompile(`(?m)^  (?:-\w, |    )(--[\w-]+)`)
	sharedFlags = regexp.MustCompile(`(?s)\[Shared flags\]\(#shared-flags\):(.*?)\.\n`)
)

// commandsAndFlags reads the command reference, which another test holds equal to the help.
func commandsAndFlags(reference string) (found []string) {
	for section := range strings.SplitSeq(reference, "\n## ") {
		command, text, _ := strings.Cut(section, "\n")
		if !strings.HasPrefix(command, "ledgerctl") {
			continue
		}
		found = append(found, command)
		shared := strings.Join(submatches(sharedFlags, text), "")
		for _, name := range append(submatches(definedFlag, text), submatches(codeSpan, shared)...) {
			found = append(found, command+" "+name)
		}
	}
	return found
}
