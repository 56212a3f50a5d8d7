package cli

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/report"
)

// A paramValue is the flag of a report.Param.
type paramValue struct {
	report.Param
	args report.Args
}

// String implements pflag.Value.
func (v paramValue) String() string { return cmp.Or(v.args[v.Name], v.Default) }

// Type implements pflag.Value.
func (v paramValue) Type() string {
	switch help := strings.Split(v.Help, "`"); {
	case v.Param.Type == report.Bool:
		return "bool"
	case v.Param.Type == report.Fields:
		return "stringSlice"
	case v.Param.Type == report.Integer && v.Default != "":
		return "uint"
	case len(help) > 1 && v.Param.Type != report.Output && v.Check("?") != nil: // a value with its own syntax
		return help[1]
	}
	return "string"
}

// Set implements pflag.Value. A list or a condition may be given in several flags.
func (v paramValue) Set(text string) error {
	switch v.Param.Type {
	case report.Output: // a file's name
		v.args[v.Name] = text
		return nil
	case report.Bool:
		if on, err := strconv.ParseBool(text); err == nil {
			text = strconv.FormatBool(on)
		}
	case report.Expression:
		text = joinExpressions(v.Name, v.args[v.Name], text)
		if text == "" && v.Default != "" { // an empty value would select the default
			text = " "
		}
	case report.Stream:
		if v.Aliased && v.args[v.Name] != "" {
			return errors.New("a query has at most one as-of join")
		}
	case report.Fields:
		text = strings.Trim(v.args[v.Name]+","+text, ",")
	}
	if text == "" && v.Name == "account" { // an empty argument would select all accounts
		text = codetext.None
	}
	v.args[v.Name] = text
	return v.Check(text)
}

// addParams adds a flag for each parameter, and returns the arguments that the flags will set.
func addParams(cmd *cobra.Command, params []report.Param) report.Args {
	args := report.Args{}
	for _, p := range params {
		if p.Positional {
			continue
		}
		flag := cmd.Flags().VarPF(paramValue{p, args}, cmp.Or(p.Flag, p.Name), p.Shorthand, p.Help)
		if p.Name == "where" {
			cmd.Flags().Var(new(whereParams), "param", "use this `value` for the next ? in --where; may be repeated")
		}
		switch p.Type {
		case report.Bool:
			flag.NoOptDefVal, flag.DefValue = "true", "false"
		case report.Field, report.Fields:
			completeWith(cmd, flag.Name, completeColumns)
		case report.Expression:
			completeWith(cmd, flag.Name, completeWords(p.Suggest...))
		case report.Input, report.Output:
		default:
			complete(cmd, flag.Name, p.Suggest...)
		}
	}
	return args
}
