package source

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/schema"
)

// fixMapping is the description of the preset.
var fixMapping = []string{
	"ts\t60\tTransactTime, or else OrigSendingTime (122) or SendingTime (52)",
	"px\t31, 44\tLastPx of a fill, otherwise Price",
	"qty\t32, 38\tLastQty of a fill, otherwise OrderQty",
	"exec\t17\tExecID",
	"ref\t19\tExecRefID",
	"order\t37\tOrderID",
	"client\t11\tClOrdID",
	"prior\t41\tOrigClOrdID",
	"account\t1\tAccount, or else the party that owns the trade",
	"sym\t55\tSymbol with the terms of a contract, or else SecurityID (48)",
	"session\t49, 56\tSenderCompID>TargetCompID",
	"day\t75\tTradeDate, or else the date of ts in UTC",
	"flags\t20, 150, 442\tbust, correction, leg",
	"kind\t150\tExecType",
	"side\t54\tSide",
}

// fixedFields cannot be mapped, because the type of a report decides their values.
var fixedFields = []string{"flags", "kind"}

func fixPreset() Preset {
	return Preset{Name: "fix", About: "logs of FIX 4.0 to 5.0: execution reports, each counted once",
		Format: Format{Form: Messages}, Shape: "execution", Px: 8, Qty: 8,
		protocol: &protocol{place: "line", settle: settleFIX, isFIX: true, mapping: fixMapping,
			flags: []string{"skip-checks", "multileg", "rules"}, logs: true},
		Doc: "it reads 35=8, 35=AE and 35=n; --rules has a sender's habits; --map takes tags, as in market=30:text"}
}

func settleFIX(f *Settings, p *Preset) error {
	err := refuseFlags(*p,
		nameIf(f.Symbol != "", "symbol"),
		nameIf(f.FileName != "", "file-name"),
		nameIf(f.Values.Date != "", "date"),
		nameIf(f.Values.Zone != "" && f.Values.Zone != "UTC", "tz"),
		nameIf(f.Values.Fold != "", "fold"),
		nameIf(len(f.Key) > 0, "key"),
		nameIf(f.Shape != "", "shape"),
	)
	if err != nil {
		return err
	}
	if !slices.Contains([]string{"", "legs", "summary"}, f.Multileg) {
		return fmt.Errorf("--multileg: %q is neither legs nor summary", f.Multileg)
	}
	rules, err := f.fixRules(p.Filters)
	if err != nil {
		return err
	}
	settled, skipChecks := *p.protocol, f.SkipChecks
	settled.open = func(r *Reader, p Preset) (decoder, error) { return openFIX(r, p, rules, skipChecks) }
	p.protocol, p.Round = &settled, f.Values.Round
	p.variant = strings.TrimSpace(nameIf(f.SkipChecks, "skip-checks") + nameIf(f.Multileg == "summary", " summary") +
		" " + rules.String())
	mapped, fields, err := f.rules(*p)
	if err != nil {
		return err
	}
	*p = mapped
	if err := settleFIXRules(p); err != nil {
		return err
	}
	return addFields(p, fields)
}

// settleFIXRules validates the user's mappings and filters.
func settleFIXRules(p *Preset) error {
	for _, field := range fixedFields {
		if p.hasRule(field) || slices.Contains(p.Drop, field) {
			return fmt.Errorf("the field %s cannot be mapped or set with --preset fix", field)
		}
	}
	for _, field := range []string{"exec", "sym"} {
		if slices.Contains(p.Drop, field) {
			return fmt.Errorf("--preset fix cannot leave out the field %s", field)
		}
	}
	for i, rule := range p.Rules {
		holdsStrings := slices.Contains([]string{"account", "sym", "session"}, rule.To)
		if holdsStrings && rule.As.about == Decimal().about {
			p.Rules[i].As = Text()
		} else if holdsStrings && rule.From == "" {
			p.Rules[i].As = Constant(rule.As.key, Text())
		}
	}
	for _, name := range p.withoutFees().wantedTags() {
		if _, err := fix.ParseColumn(name); err != nil {
			return err
		}
	}
	return nil
}

func (r Rule) mapsFees() bool { return r.As.about == Decimal().about && fix.IsFee(r.To, r.From) }

// withoutFees leaves out the mappings that package fix carries out.
func (p Preset) withoutFees() Preset {
	p.Rules = slices.DeleteFunc(slices.Clone(p.Rules), Rule.mapsFees)
	return p
}

// feeFields returns the further fields that have a mapping of fees, or none at all.
func (r *Reader) feeFields(p Preset) (fields []fix.FeeField, _ error) {
	tags := map[string]string{}
	for _, rule := range p.Rules {
		if !rule.mapsFees() {
			continue
		}
		if m, ok := r.schema.Member(rule.To); !ok || m.Kind.IsID() {
			return nil, fmt.Errorf("the stream has no field %q for a number; it has %s", rule.To, r.schema)
		}
		tags[rule.To] = rule.From
	}
	for _, m := range r.schema.Members() {
		isFree := !p.hasRule(m.Name) && !slices.Contains(p.Drop, m.Name) && !m.Kind.IsID()
		if isFree || tags[m.Name] != "" {
			f := fix.FeeField{Member: m, Original: r.versions.names(m.Name)[0], Tags: tags[m.Name]}
			f.Default, _ = r.versions.optional(m.Name)
			fields = append(fields, f)
		}
	}
	return fields, nil
}

// wantedTags returns the columns of the user's mappings and filters.
func (p Preset) wantedTags() []string { return p.wanted(&schema.Schema{}) }

// addFields gives a new stream the mapped fields after those of the shape. A mapping to an ID of the shape may state
// another width for it.
func addFields(p *Preset, mapped []schema.Field) error {
	if len(mapped) == 0 {
		return nil
	}
	shape, err := p.Schema()
	if err != nil {
		return err
	}
	for _, m := range shape.Members() {
		p.Fields = append(p.Fields, m.Field)
	}
	for _, field := range mapped {
		i := slices.IndexFunc(p.Fields, func(f schema.Field) bool { return f.Name == field.Name })
		if i < 0 {
			p.Fields = append(p.Fields, field)
		} else if field.Kind.IsID() && p.Fields[i].Kind.IsID() {
			p.Fields[i] = field
		}
	}
	return nil
}
