package shapes_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/shapes"
)

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// checkTable compares the first two columns of a section's table, as NAME:VALUE.
func checkTable(t *testing.T, page, heading string, want []string) {
	t.Helper()
	_, section, _ := strings.Cut(page, "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var got []string
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\S+)` \\| `?([\\w:]+)").FindAllStringSubmatch(section, -1) {
		got = append(got, row[1]+":"+row[2])
	}
	if len(got) == 0 || !slices.Equal(got, want) {
		t.Errorf("the section %q lists\n%v, want\n%v", heading, got, want)
	}
}

// TestShapesPage: docs/reference/shapes.md has every field, code and flag of this package.
func TestShapesPage(t *testing.T) {
	page := readText(t, "../docs/reference/shapes.md")
	for _, name := range shapes.Names() {
		s, _ := shapes.ByName(name)
		checkTable(t, page, name, strings.Fields(s.String())[1:])
		if !regexp.MustCompile(fmt.Sprintf(`\(#%s\).* \| %d \|`, name, s.Width())).MatchString(page) {
			t.Errorf("the page does not say that %s has %d bytes", name, s.Width())
		}
	}
	for heading, field := range map[string]string{"Sides": "side", "Kinds": "kind"} {
		var codes []string
		for code, name := range shapes.NamesOf(field) {
			if name != "" {
				codes = append(codes, fmt.Sprintf("%s:%d", name, code))
			}
		}
		checkTable(t, page, heading, codes)
	}
	var flags []string
	for _, m := range regexp.MustCompile(`(Flag\w+) = 1 << (\d+)`).FindAllStringSubmatch(readText(t, "codes.go"), -1) {
		bit, _ := strconv.Atoi(m[2])
		flags = append(flags, fmt.Sprintf("%s:%d", m[1], 1<<bit))
	}
	checkTable(t, page, "Flags", flags)
}
