package tidy

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

var (
	codeBlock = regexp.MustCompile("(?s)```.*?```")
	link      = regexp.MustCompile(`\]\(([^)\s#]+)[^)]*\)`)
)

// TestLinks: what a page links to within the repository is there.
func TestLinks(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	links := 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && path != root {
			switch name := d.Name(); {
			case strings.HasPrefix(name, ".") && name != "..", name == "node_modules", name == "data":
				return filepath.SkipDir
			}
		}
		if filepath.Ext(path) != ".md" {
			return nil
		}
		page, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, m := range link.FindAllStringSubmatch(codeBlock.ReplaceAllString(string(page), ""), -1) {
			if strings.Contains(m[1], "://") || strings.HasPrefix(m[1], "mailto:") {
				continue
			}
			links++
			if _, err := os.Stat(filepath.Join(filepath.Dir(path), filepath.FromSlash(m[1]))); err != nil {
				t.Errorf("%s links to %s: %v", path, m[1], err)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if links < 20 {
		t.Fatalf("only %d links were found", links)
	}
}

// TestNamedFiles: each path on the architecture page, which may have wildcards, is there.
func TestNamedFiles(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	page, err := os.ReadFile(filepath.Join(root, "docs", "internals", "architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	paths := regexp.MustCompile("`([\\w*]+/[\\w/*.]+)`").FindAllStringSubmatch(string(page), -1)
	if len(paths) < 100 {
		t.Fatalf("only %d files are named", len(paths))
	}
	for _, m := range paths {
		if found, _ := filepath.Glob(filepath.Join(root, m[1])); len(found) == 0 {
			t.Errorf("there is no %s", m[1])
		}
	}
}

// TestNamedTests: each guarantee names tests that are there.
func TestNamedTests(t *testing.T) {
	longtest.Slow(t)
	page, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "reference", "guarantees.md"))
	if err != nil {
		t.Fatal(err)
	}
	have := make(map[string]bool)
	collect := func(_ string, content []byte) {
		for _, m := range regexp.MustCompile(`(?m)^func (Test\w+)`).FindAllSubmatch(content, -1) {
			have[string(m[1])] = true
		}
	}
	sources(t, collect)
	otherModule, _ := filepath.Glob(filepath.Join("..", "..", "..", "importer", "dropcopy", "*", "*_test.go"))
	for _, path := range otherModule {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		collect(path, content)
	}
	names := regexp.MustCompile("`(Test\\w+)").FindAllStringSubmatch(string(page), -1)
	if len(names) < 80 {
		t.Fatalf("only %d tests are named", len(names))
	}
	for _, m := range names {
		if !have[m[1]] {
			t.Errorf("there is no %s", m[1])
		}
	}
}
