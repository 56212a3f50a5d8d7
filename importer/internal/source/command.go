package source

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
)

// A commandLine collects the words of a command, and leaves out the flags that are not set.
type commandLine []string

func (c *commandLine) texts(flag string, values ...string) {
	for _, value := range values {
		if value != "" {
			*c = append(*c, "--"+flag, value)
		}
	}
}

func (c *commandLine) toggle(flag string, on bool) {
	if on {
		*c = append(*c, "--"+flag)
	}
}

func textOf[T any](value *T) string {
	if value == nil {
		return ""
	}
	return fmt.Sprint(*value)
}

// Command returns the line for a POSIX shell that imports the paths with these settings.
func (s *Settings) Command(paths []string) string {
	c := commandLine(slices.Concat([]string{"ledgerctl", "import", s.Location}, paths))
	c.texts("preset", s.Preset)
	c.texts("sheet", s.Sheet)
	c.texts("delimiter", strings.ReplaceAll(textOf(s.Delimiter), "\t", `\t`))
	c.texts("skip-lines", textOf(s.SkipLines))
	c.texts("columns", strings.Join(s.Columns, ","))
	c.toggle("no-escape", s.NoEscape)
	c.texts("date-column", s.DateColumn)
	c.texts("time-column", s.TimeColumn)
	c.texts("time-format", s.Values.TimeFormat)
	c.texts("tz", s.Values.Zone)
	c.texts("date", s.Values.Date)
	c.texts("fold", s.Values.Fold)
	c.texts("map", s.Maps...)
	c.texts("set", s.Sets...)
	c.texts("empty", s.Empty...)
	c.texts("symbol", s.Symbol)
	c.texts("file-name", s.FileName)
	c.toggle("signed-qty", s.Values.SignedQty)
	c.texts("decimal", s.Values.Decimal)
	c.texts("thousands", s.Values.Thousands)
	c.toggle("currency", s.Values.Currency)
	c.toggle("round", s.Values.Round)
	c.texts("only", s.Only...)
	c.texts("skip", s.Skip...)
	c.texts("change", s.Change...)
	c.texts("accept", s.Accept...)
	c.texts("tick", s.Ticks...)
	c.texts("rules", s.Rules)
	c.texts("multileg", s.Multileg)
	c.toggle("skip-checks", s.SkipChecks)
	c.texts("shape", s.Shape)
	c.texts("unit", textOf(s.Unit))
	c.texts("px-scale", textOf(s.PxScale))
	c.texts("qty-scale", textOf(s.QtyScale))
	c.texts("durability", textOf(s.Durability))
	c.texts("key", strings.Join(s.Key, ","))
	c.toggle("dedupe", s.Dedupe)
	c.toggle("again", s.Again)
	c.toggle("dry-run", s.DryRun)
	return ShellWords(append(c, s.OtherFlags...)...)
}

var plainWord = lazyregexp.New(`^[\w./,-][\w./,:=@+-]*$`)

// ShellWords joins the words of a command, with quotes where a POSIX shell needs them.
func ShellWords(words ...string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if !plainWord.MatchString(word) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
