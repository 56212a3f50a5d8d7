// Package workbook reads the rows of one sheet of an xlsx file, as the values that the cells hold and not as their
// formats display them.
//
// It needs only a small part of ECMA-376, and reads a sheet in bounded memory. A spreadsheet library would add its
// initialization to every command of ledgerctl.
package workbook

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"example.com/ledger/importer/internal/columnar"
)

// The limits of docs/reference/limits.md.
const (
	fileMax     = 1 << 30
	partMax     = 2 << 30  // a sheet or the shared strings, unpacked
	metadataMax = 16 << 20 // each part that describes others, unpacked
)

const rootRelations = "_rels/.rels"

// ErrArchive means that a zip file is not a workbook.
var ErrArchive = errors.New("a zip archive can't be read as a stream: give it as a file")

var errOpenDocument = errors.New("it is an OpenDocument spreadsheet (.ods): save it as .xlsx or CSV")

// A Book is an open workbook. One goroutine at a time may use it.
type Book struct {
	file    *columnar.TempFile
	parts   map[string]*zip.File // by name in lower case
	tabs    []tab
	strings stringTable
	styles  []style // by the index that cells have

	loadStrings func() error // fills strings at its first call

	date1904 bool
	// uncomputed is set by programs that write formulas without evaluating them. Some write 0 as the result.
	uncomputed bool
}

// A tab is a sheet as the workbook lists it.
type tab struct {
	name string
	part string // "" for a chart or anything else that has no cells
}

// IsDocument reports whether a zip file is one office document, as opposed to an archive of files.
func IsDocument(z *zip.Reader) bool {
	has := func(name string) bool {
		return slices.ContainsFunc(z.File, func(f *zip.File) bool { return partName(f.Name) == name })
	}
	return has(rootRelations) && has("[content_types].xml") || has("mimetype") && has("content.xml")
}

func partName(name string) string {
	return strings.ToLower(strings.TrimPrefix(strings.ReplaceAll(name, `\`, "/"), "/"))
}

// Open reads r to its end. It keeps a copy in a temporary file, because a zip file has its directory last.
func Open(r io.Reader) (*Book, error) {
	file, err := columnar.NewTempFile()
	if err != nil {
		return nil, err
	}
	b := &Book{file: file, parts: map[string]*zip.File{}}
	if err := b.load(r); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// Close removes the temporary files.
func (b *Book) Close() error { return errors.Join(b.file.Close(), b.strings.close()) }

func (b *Book) load(r io.Reader) error {
	size, err := io.Copy(b.file, io.LimitReader(r, fileMax+1))
	if err != nil {
		return err
	}
	if size > fileMax {
		return overLimit("the file is larger than %d GiB", fileMax>>30)
	}
	z, err := zip.NewReader(b.file, size)
	if err != nil {
		return fmt.Errorf("a damaged workbook or zip archive: %w", err)
	}
	if !IsDocument(z) {
		return ErrArchive
	}
	for _, f := range z.File {
		b.parts[partName(f.Name)] = f
	}
	if b.parts[rootRelations] == nil {
		return errOpenDocument
	}
	root, err := b.relationsOf("")
	if err != nil {
		return err
	}
	main := targetOf(root, "officeDocument")
	if path.Ext(main) == ".bin" {
		return errors.New("it is a binary workbook (.xlsb): save it as .xlsx or CSV")
	}
	related, err := b.relationsOf(main)
	if err != nil {
		return err
	}
	if err := b.readMetadata(main, related); err != nil {
		return err
	}
	b.loadStrings = sync.OnceValue(func() error {
		if part := targetOf(related, "sharedStrings"); part != "" {
			return b.readStrings(part)
		}
		return nil
	})
	return nil
}

func overLimit(format string, args ...any) error {
	return fmt.Errorf("%s, the limit for workbooks: save the sheet as CSV", fmt.Sprintf(format, args...))
}

func damaged(part string, cause error) error {
	return fmt.Errorf("a damaged workbook: %.100s: %w", part, cause)
}

// openPart refuses a zip bomb by its declared size, which package zip holds it to.
func (b *Book) openPart(name string, limit uint64) (io.ReadCloser, error) {
	f := b.parts[partName(name)]
	if f == nil {
		return nil, damaged(name, errors.New("it is missing"))
	}
	if f.UncompressedSize64 > limit {
		return nil, overLimit("%.100s unpacks to more than %d MiB", name, limit>>20)
	}
	r, err := f.Open()
	if err != nil {
		return nil, damaged(name, err)
	}
	return r, nil
}

func (b *Book) readPart(name string) ([]byte, error) {
	r, err := b.openPart(name, metadataMax)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	content, err := io.ReadAll(r)
	if err != nil {
		return nil, damaged(name, err)
	}
	return content, nil
}

// A relation leads from one part of the file to another.
type relation struct {
	ID     string `xml:"Id,attr"`
	Type   string `xml:"Type,attr"`
	Target string `xml:"Target,attr"`
}

// relationsOf returns the relations of a part, or of the file for "", with the names of parts as targets.
func (b *Book) relationsOf(part string) ([]relation, error) {
	dir, base := path.Split(part)
	name := dir + "_rels/" + base + ".rels"
	content, err := b.readPart(name)
	if err != nil {
		return nil, err
	}
	var list struct {
		Relations []relation `xml:"Relationship"`
	}
	if err := unmarshal(content, &list); err != nil {
		return nil, damaged(name, err)
	}
	for i, r := range list.Relations {
		if !path.IsAbs(r.Target) {
			r.Target = path.Join(dir, r.Target)
		}
		list.Relations[i].Target = strings.TrimPrefix(r.Target, "/")
	}
	return list.Relations, nil
}

func targetOf(relations []relation, kind string) string {
	for _, r := range relations {
		if path.Base(r.Type) == kind {
			return r.Target
		}
	}
	return ""
}

// Sheet opens the sheet of a name or, if none has that name, of a number from 1. "" chooses the only one with rows.
func (b *Book) Sheet(choice string) (*Sheet, error) {
	if err := b.loadStrings(); err != nil {
		return nil, err
	}
	if choice == "" {
		return b.onlySheet()
	}
	i := slices.IndexFunc(b.tabs, func(t tab) bool { return strings.EqualFold(t.name, choice) })
	if n, err := strconv.Atoi(choice); i < 0 && err == nil {
		i = n - 1
	}
	if i < 0 || i >= len(b.tabs) {
		var all []string
		for i := range b.tabs {
			all = append(all, b.label(i))
		}
		return nil, fmt.Errorf("no sheet %.40q; it has %.2000s", choice, strings.Join(all, ", "))
	}
	if b.tabs[i].part == "" {
		return nil, fmt.Errorf("the sheet %s has no cells", b.label(i))
	}
	return b.openSheet(b.tabs[i])
}

func (b *Book) label(i int) string { return fmt.Sprintf("%d %.40q", i+1, b.tabs[i].name) }

func (b *Book) onlySheet() (*Sheet, error) {
	var labels []string
	var only tab
	for i, t := range b.tabs {
		filled, err := b.hasRows(t)
		if err != nil {
			return nil, err
		}
		if filled {
			labels, only = append(labels, b.label(i)), t
		}
	}
	switch len(labels) {
	case 0:
		return nil, errors.New("no sheet of the workbook has rows")
	case 1:
		return b.openSheet(only)
	}
	return nil, fmt.Errorf("several sheets have rows: choose one with --sheet, by its number or name: %.2000s",
		strings.Join(labels, ", "))
}

func (b *Book) hasRows(t tab) (bool, error) {
	if t.part == "" {
		return false, nil
	}
	s, err := b.openSheet(t)
	if err != nil {
		return false, err
	}
	defer s.Close()
	_, _, err = s.Next()
	if errors.Is(err, io.EOF) {
		return false, nil
	}
	return err == nil, err
}
