package scanargs

import (
	"fmt"
	"slices"
	"strconv"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Params describes the scan options that interfaces such as ledgerctl and HTTP take as text. Each is named as in
// the JSON of a store.ScanRequest. To add an option, list it here and set it in Parse; TestScanOptions then names
// the interfaces that lack it.
func Params() []report.Param {
	return append(report.RangeParams(), []report.Param{
		{Name: "amendments", Help: "apply: the net records, after busts and corrections; ignore: no warning of them"},
		{Name: "last", Type: report.Integer, Help: "start at the last `n` matching records"},
		{Name: "limit", Type: report.Integer, Help: "end after `n` records"},
		{Name: "reverse", Type: report.Bool, Help: "read the last record first"},
		{Name: "follow", Type: report.Bool, Help: "continue with new records"},
	}...)
}

// Parse builds a store.ScanRequest from text arguments, which are named as in Params.
func Parse(args report.Args, unit schema.Unit) (store.ScanRequest, error) {
	numbers, switches := map[string]*uint64{"limit": new(uint64)}, map[string]bool{}
	for _, p := range Params() {
		var err error
		switch text := args[p.Name]; {
		case text == "":
		case p.Type == report.Bool:
			switches[p.Name], err = slices.Contains([]string{"1", "true"}, text), p.Check(text)
		case p.Type == report.Integer:
			numbers[p.Name] = new(uint64)
			if *numbers[p.Name], err = strconv.ParseUint(text, 10, 64); err != nil {
				err = fmt.Errorf("%.40q is not a whole number from 0", text)
			}
		}
		if err != nil {
			return store.ScanRequest{}, &report.ArgumentError{Message: fmt.Sprintf("--%s: %v", p.Name, err)}
		}
	}
	c, err := args.Condition(unit)
	return store.ScanRequest{From: (*stream.Seq)(numbers["from"]), To: (*stream.Seq)(numbers["to"]),
		Since: c.Since, Until: c.Until, Where: c.Where, Amendments: args["amendments"],
		Last: numbers["last"], Limit: *numbers["limit"], Reverse: switches["reverse"], Follow: switches["follow"]}, err
}

// OfQuery builds a store.ScanRequest from a query's range arguments, which are named as in report.RangeParams.
func OfQuery(args report.Args, unit schema.Unit) (store.ScanRequest, error) {
	ranges := report.Args{"amendments": args["amendments"], "tz": args["tz"]} // omit "limit", which caps result rows
	for _, p := range report.RangeParams() {
		ranges[p.Name] = args[p.Name]
	}
	return Parse(ranges, unit)
}
