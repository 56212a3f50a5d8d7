//go:build linux

package libledger

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger"
)

// TestInstalledVersion asks each part of what make install has installed, and the crate.
func TestInstalledVersion(t *testing.T) {
	installed := prefix(t, "pkg-config", "cmake", "cargo")
	want := ledger.Version()
	project, crate := t.TempDir(), copyOf(t, "rust")
	write(t, project+"/CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(version NONE)\n"+
		"find_package(Ledger REQUIRED)\nmessage(STATUS \"found ${Ledger_VERSION}\")\n")
	for _, part := range []struct {
		command []string
		prints  string
	}{
		{[]string{installed + "/bin/ledgerctl", "--version"}, "ledgerctl " + want},
		{[]string{"pkg-config", "--modversion", "ledger"}, want + "\n"},
		{[]string{"cmake", "-S", project, "-B", t.TempDir(), "-DCMAKE_PREFIX_PATH=" + installed}, "found " + want},
		{[]string{"cargo", "tree", "--offline", "--manifest-path", crate + "/Cargo.toml"}, "ledger v" + want},
	} {
		if got := run(t, ".", part.command...); !strings.Contains(got, part.prints) {
			t.Errorf("%s prints no %q:\n%s", part.command[0], part.prints, got)
		}
	}
}

// Go's build cache must depend on the headers. Otherwise a build after an upgrade can keep the old engine.
func TestEngineIsRebuiltWithItsHeaders(t *testing.T) {
	prefix(t, "go")
	listed := run(t, ".", "env", "CGO_ENABLED=1", "go", "list", "-tags", "libledger", "-f", `{{join .HFiles " "}}`,
		"./engine")
	for _, header := range []string{"include/ledger.h", "loader/calls.h", "loader/signal_hooks.h"} {
		name := filepath.Base(header)
		if !slices.Contains(strings.Fields(listed), name) || read(t, "engine/"+name) != read(t, header) {
			t.Errorf("the engine's package lacks a link to %s; it has: %s", header, listed)
		}
	}
}

func TestCrateWarnsOfAnotherEngine(t *testing.T) {
	installed := prefix(t, "cargo", "pkg-config")
	older, source := t.TempDir(), copyOf(t, ".")
	write(t, older+"/ledger.pc", "libdir="+installed+"/lib\nName: ledger\nDescription: older\nVersion: 1.1\n")
	for dir, warns := range map[string]bool{older: true, installed + "/lib/pkgconfig": false} {
		out := run(t, source+"/rust", "env", "PKG_CONFIG_PATH="+dir, "CARGO_TARGET_DIR="+source+"/target",
			"sh", "-c", "cargo check --offline 2>&1")
		if strings.Contains(out, "the crate has the version") != warns {
			t.Errorf("with %s, want a warning = %v:\n%s", dir, warns, out)
		}
	}
}
