//go:build unix

package compat

import (
	"bytes"
	"encoding/json"
	"path"
	"regexp"
	"testing"
)

// A mark is a text by which an optional part of a format shows in the files with one name.
type mark struct{ file, pattern, part string }

var marks = []mark{
	{"kept.json", `"off": *true`, "erased state"},
	{"kept.json", `"partners":`, "state with partners"},
	{"kept.json", `"query": *"positions"`, "kept positions"},
	{"kept.json", `"method": *"average"`, "kept average"},
	{"kept.json", `"fees":`, "kept fees"},
	{"kept.json", `"adopted": *true`, "kept opening"},
	{"kept.json", `^\{\s*"version": 1,\s*"stream": "\w+",\s*"checkpoints": \[\]`, "begun state"},
	{"kept.json", `"later": \[`, "kept ranges"},
	{"kept.json", `"lost": \[`, "kept losses"},
	{"kept.json", `"holes":`, "kept holes"},
	{"kept.json", `"later":\[`, "kept later records"},
	{"kept.json", `"restated":`, "kept statement"},
	{"drops.json", `"kept": true`, "drops.json with kept"},
	{"opening of orders", `"orders_version":2`, "kept orders 2"},
	{"opening of orders", `"uses":"\w*n`, "kept use n"},
	{"opening of orders", `"uses":"\w*x`, "kept use x"},
	{"opening of book", `"version":3`, "kept book 3"},
	{"checkpoint.json", `"carried":`, "checkpoint with carried"},
	{"raftlog.0", `"tif"`, "logged role tif"},
	{"raftlog.0", `"holds":"table"`, "logged table"},
	{"secret.offered", `.`, "offered secret"},
	{"drops.json", `"origin":`, "drops.json with origin"},
	{".removed-*", `\n\d+ copy [1-9]`, "removal mark with an origin"},
	{"dictionary.json", `\(fix\) worth\|\w+\|confirmed\|`, "worth confirmed"},
	{"dictionary.json", `\(fix\) worth\|\w+\|denied\|`, "worth denied"},
	{"dictionary.json", `accept=events%3D`, "remembered events"},
	{"dictionary.json", `accept=coin-fee%3D`, "remembered coin-fee"},
	{"dictionary.json", `accept=spare%3D`, "remembered spare"},
	{"dictionary.json", `%3Afee%3D`, "remembered fee"},
	{"dictionary.json", `%3Arebate%3D`, "remembered rebate"},
	{"dictionary.json", `%3Aunit%3D`, "remembered unit"},
}

// markedParts names the parts whose marks a file has.
func markedParts(name string, content []byte) (parts []string) {
	for _, m := range marks {
		hasName, _ := path.Match(m.file, path.Base(name)) // the patterns are valid
		if hasName && regexp.MustCompile(m.pattern).Match(content) {
			parts = append(parts, m.part)
		}
	}
	return parts
}

// keptParts names the parts of the saved files that version 1 of kept.json has in Base64.
func keptParts(t *testing.T, name string, content []byte) (parts []string) {
	t.Helper()
	if path.Base(name) != "kept.json" {
		return nil
	}
	var state struct {
		Checkpoints []struct {
			Query   string `json:"query"`
			Opening []byte `json:"opening"`
		} `json:"checkpoints"`
	}
	check(t, json.NewDecoder(bytes.NewReader(content)).Decode(&state))
	for _, c := range state.Checkpoints {
		parts = append(parts, markedParts("opening of "+c.Query, c.Opening)...)
	}
	return parts
}
