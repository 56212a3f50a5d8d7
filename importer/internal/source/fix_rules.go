package source

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/textio"
)

// rulesMax is the size of the largest rules file, bytes.
const rulesMax = 64 << 10

// typedFields depend on the type of a report, so package fix maps them even for a flag.
var typedFields = []string{"ts", "px", "qty", "day", "side"}

// storageType matches the end of a mapping that only says how its text is stored.
var storageType = lazyregexp.New(`(:(text|char\d+|uuid|inline|u32|u64))+$`)

// readRules returns the lines of a rules file with single spaces. Line n is at index n-1.
func readRules(path string) ([]string, error) {
	if path == "" {
		return nil, nil
	}
	file, err := descriptors.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, rulesMax+1))
	if err != nil {
		return nil, err
	}
	if len(content) > rulesMax {
		return nil, fmt.Errorf("%s has more than %d KiB", path, rulesMax>>10)
	}
	lines, err := textio.ConfigLines(content)
	for i, line := range lines {
		lines[i] = strings.Join(strings.Fields(strings.Trim(line, `"`)), " ") // a note prints a rule in quotes
	}
	return lines, err
}

// takeRule applies a line that stands for a flag of any import, and reports whether it is one.
func (f *Settings) takeRule(line string) bool {
	verb, argument, _ := strings.Cut(line, " ")
	field, source, _ := strings.Cut(argument, "=")
	switch {
	case line == "skip-checks":
		f.SkipChecks = true
	case line == "round":
		f.Values.Round = true
	case verb == "map" && source != "" && (!fix.HasField(field) || strings.Contains(source, ":")):
		f.Maps = append(slices.Clip(f.Maps), argument)
	case verb == "set" && source != "" && !fix.HasField(field):
		f.Sets = append(slices.Clip(f.Sets), argument)
	default:
		return false
	}
	return true
}

// fixRules joins the rules file and the flags. It leaves in f the mappings that the decoder binds to fields.
func (f *Settings) fixRules(filters []Filter) (*fix.Rules, error) {
	lines, err := readRules(f.Rules)
	if err != nil {
		return nil, fmt.Errorf("--rules: %w", err)
	}
	for i, line := range lines {
		if f.takeRule(line) {
			lines[i] = ""
		}
	}
	rules := &fix.Rules{}
	if f.Multileg != "" {
		rules.AddFlag("multileg " + f.Multileg)
	}
	if f.Maps, err = addMappings(rules, "map", f.Maps); err != nil {
		return nil, err
	}
	if f.Sets, err = addMappings(rules, "set", f.Sets); err != nil {
		return nil, err
	}
	for _, filter := range filters {
		if err := rules.AddFilter(filter.Column, filter.Values, filter.Not); err != nil {
			return nil, err
		}
	}
	for i, line := range lines {
		if line == "" {
			continue
		}
		if err := rules.Add(line); err != nil {
			return nil, fmt.Errorf("%s: line %d (%q): %w", f.Rules, i+1, shorten(line), err)
		}
	}
	return rules, nil
}

// addMappings adds the values of --map or --set to the rules, and returns those that the decoder binds.
func addMappings(rules *fix.Rules, verb string, texts []string) (bound []string, err error) {
	for _, text := range texts {
		field, _, _ := strings.Cut(text, "=")
		if !slices.Contains(typedFields, field) {
			rules.AddFlag(verb + " " + storageType.ReplaceAllString(text, ""))
			bound = append(bound, text)
		} else if err := rules.Add(verb + " " + text); err != nil {
			return nil, fmt.Errorf("--%s %s: %w", verb, text, err)
		}
	}
	return bound, nil
}
