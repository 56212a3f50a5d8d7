package main

import (
	"encoding/binary"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/arch/arm64/arm64asm"
)

// TestGenerated: the files that are checked in are what the generator writes.
func TestGenerated(t *testing.T) {
	texts := generate()
	for i, path := range []string{"../../kernel_arm64.s", "../../../packed/kernel_arm64.s"} {
		have, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if string(have) != texts[i] {
			t.Errorf("%s is not what the generator writes: run go generate", path)
		}
	}
}

// TestEncodings: a disassembler reads each WORD as its comment says.
func TestEncodings(t *testing.T) {
	text := strings.Join(generate(), "")
	words := regexp.MustCompile(`WORD \$0x([0-9a-f]{8}) // ((\w+) .*)`).FindAllStringSubmatch(text, -1)
	if len(words) != strings.Count(text, "WORD") {
		t.Fatalf("only %d of %d words have a comment", len(words), strings.Count(text, "WORD"))
	}
	seen := make(map[string]bool)
	for _, w := range words {
		code, err := strconv.ParseUint(w[1], 16, 32)
		if err != nil {
			t.Fatal(err)
		}
		instruction, err := arm64asm.Decode(binary.LittleEndian.AppendUint32(nil, uint32(code)))
		if err != nil {
			t.Fatalf("%s: %v", w[0], err)
		}
		if got := arm64asm.GNUSyntax(instruction); got != w[2] {
			t.Errorf("%s is %s", w[0], got)
		}
		seen[w[3]] = true
	}
	if len(seen) != len(opcodes) {
		t.Errorf("only %d of %d opcodes are used: %v", len(seen), len(opcodes), seen)
	}
}

// TestReservedRegisters: R18 belongs to the system on macOS and Windows, R27 to the assembler, R28 to the runtime.
func TestReservedRegisters(t *testing.T) {
	if found := regexp.MustCompile(`\bR(1[6-9]|[23]\d).*`).FindString(strings.Join(generate(), "")); found != "" {
		t.Errorf("a register above R15 is used: %s", found)
	}
}
