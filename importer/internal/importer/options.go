package importer

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// Resolve validates the settings and resolves them for the given inputs.
func Resolve(f *source.Settings, paths []string, stdin io.Reader) (Options, error) {
	fold, err := importing.ParseFold(f.Values.Fold)
	if err != nil {
		return Options{}, err
	}
	o := Options{Paths: paths, Stdin: stdin, Symbol: f.Symbol, Date: f.Values.Date, Fold: fold, DryRun: f.DryRun,
		Again: f.Again, Dedupe: f.Dedupe, SameSchema: f.NamesSchema(), Progress: f.Progress}
	o.sheets = f.Sheets
	o.acceptsOverlap = slices.Contains(f.Accept, importing.OverlapDoubt)
	p, ok := source.ByName(f.Preset)
	switch {
	case !ok:
		return o, fmt.Errorf("unknown preset %q; --list-presets lists them", f.Preset)
	case len(paths) == 0:
		return o, errors.New("no files")
	case stdin == nil && slices.Contains(paths, "-"):
		return o, errors.New(`the file "-" needs a reader`)
	}
	if f.Durability != nil {
		o.Stream.Durability, o.DurabilityGiven = *f.Durability, true
	}
	if o.Zone, err = values.LoadZone(f.Values.Zone); err != nil {
		return o, err
	}
	for _, t := range f.Ticks {
		symbol, step, ok := strings.CutLast(t, "=")
		if _, err := schema.ParseDecimal(step, schema.I64, schema.ScaleMax); !ok || symbol == "" || err != nil {
			return o, fmt.Errorf("--tick: %q: write SYMBOL=STEP, as in BTC-USD=0.01", t)
		}
		if o.Ticks == nil {
			o.Ticks = map[string]string{}
		}
		o.Ticks[symbol] = schema.TrimZeros(step)
	}
	o.Preset, o.Schema, err = f.Apply(p)
	o.Dedupe = o.Dedupe || o.Preset.IsFIX()
	o.overrides = source.Overrides{Flags: f.Flags}
	return o, err
}
