package httpapi

import (
	"errors"
	"slices"
	"strings"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
)

// dialectParams apply to any CSV, also of stored values.
var dialectParams = []param{paramDelimiter, paramNoEscape}

// appendParams returns the parameters of an append.
func appendParams() []param {
	raw := param{"raw", "boolean", "1: times, decimals and strings are the integers that are stored; IDs stay text"}
	return slices.Concat([]param{raw}, dialectParams, valueParams())
}

// valueParams returns the parameters that say how text spells values.
func valueParams() []param {
	params := []param{{"learn", "string", "add unknown strings to the dictionary in these fields, as in sym,account"}}
	for _, p := range new(values.Options).Params() {
		kind, help := "string", strings.ReplaceAll(p.Help, "`", "")
		if p.Switch != nil {
			kind, help = "boolean", "1: "+help
		}
		params = append(params, param{flagParam(p.Name), kind, help})
	}
	return params
}

func flagParam(flag string) string { return strings.ReplaceAll(flag, "-", "_") }

// refuseParams is for a body of stored values, to which these parameters would not apply.
func (c *call) refuseParams(params []param) error {
	for _, p := range params {
		if c.params.Get(p.name) != "" {
			return badRequest("%s applies only to CSV and JSON lines, without raw=1", p.name)
		}
	}
	return nil
}

// textOptions returns how a body of CSV or JSON lines is to be read.
func (c *call) textOptions() (o records.Options, err error) {
	if o.RawValues, err = c.bool("raw"); err != nil {
		return o, err
	} else if o.RawValues {
		return o, c.refuseParams(valueParams())
	}
	var given values.Options
	for _, p := range given.Params() {
		if p.Text != nil {
			*p.Text = c.params.Get(flagParam(p.Name))
		} else if *p.Switch, err = c.bool(flagParam(p.Name)); err != nil {
			return o, err
		}
	}
	if o.Rules, err = given.RulesIn(c.stream.Versions(), c.stream.Schema()); err != nil {
		return o, badRequest("%s", flagsAsParams(err.Error()))
	}
	guard := codeguard.New(codeguard.SourceOf(c.stream.Source()), c.stream.Schema())
	d, err := c.stream.DictionaryOnDemand(c.r.Context())
	if err != nil {
		return o, err
	}
	encoder := records.NewEncoder(c.stream.Schema(), d)
	encoder.SetGuard(guard)
	if err := encoder.Learn(c.list("learn")...); err != nil {
		return o, inParam("learn", err)
	}
	o.Texts = encoder
	return o, nil
}

// flagsAsParams rewrites the flags in a message as the parameters of an append.
func flagsAsParams(message string) string {
	renamed := wording.Rename(message, func(p wording.Part) string {
		suffixes := map[string]string{"learn": "=", "raw": "=1", "round": "=1", "currency": "=1", "signed_qty": "=1"}
		return p.Param + suffixes[p.Param]
	})
	return strings.ReplaceAll(renamed, " learn= ", " learn=") // a field follows
}

// inParams returns the error of a line with the wording of the HTTP API.
func inParams(line *records.LineError) error {
	return &records.LineError{Place: line.Place, Line: line.Line, Err: errors.New(flagsAsParams(line.Err.Error()))}
}

var paramDelimiter = param{"delimiter", "string", `between the cells of CSV, \t for a tab; without it, detected`}

// bodyDialect adds the request's parameters about CSV to o.
func (c *call) bodyDialect(o *records.Options) (err error) {
	if o.NoEscape, err = c.bool(paramNoEscape.name); err != nil {
		return err
	}
	query := c.r.URL.Query()
	if !query.Has(paramDelimiter.name) {
		return nil
	}
	if o.Raw {
		return badRequest("delimiter is for CSV, and the body is record bytes")
	}
	if o.Delimiter, err = textio.ParseDelimiter(query.Get(paramDelimiter.name)); err != nil {
		return badRequest("delimiter: %v", err)
	}
	return nil
}
