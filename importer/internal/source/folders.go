package source

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/schema"
)

// nullFolder is the value that Hive, Spark and Arrow write for null.
const nullFolder = "__HIVE_DEFAULT_PARTITION__"

// A Folder is a part of a path such as sym=AAA. Partitioned data sets keep a column only there.
type Folder struct {
	Key, Value string
	numeric    bool // the key has only integers, in all inputs
	column     int  // its cell in a row
}

// FoldersOf returns the folders above a file. Of two with the same key, the inner one counts.
func FoldersOf(path string) (folders []Folder) {
	names := strings.Split(filepath.ToSlash(path), "/")
	for _, name := range names[:len(names)-1] {
		key, value, ok := strings.Cut(name, "=")
		if !ok || key == "" {
			continue
		}
		f := Folder{Key: unescape(key)}
		if value != nullFolder {
			f.Value = unescape(value)
		}
		folders = slices.DeleteFunc(folders, func(outer Folder) bool { return outer.Key == f.Key })
		folders = append(folders, f)
	}
	return folders
}

// unescape decodes %2F and the like. A name such as 5% was not escaped, and stays as it is.
func unescape(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

// Expand returns the paths to read for those given. A directory of columnar files stands for all below it, in the order
// of names.
func (p Preset) Expand(paths []string) (files []string, err error) {
	if p.Format.Form != Columnar {
		return paths, nil
	}
	for _, path := range paths {
		if info, err := os.Stat(path); path == "-" || err != nil || !info.IsDir() {
			files = append(files, path) // opening it reports the error
			continue
		}
		below, err := filesBelow(path)
		if err != nil {
			return nil, err
		}
		if len(below) == 0 {
			return nil, fmt.Errorf("%s is a directory without data files", path)
		}
		files = append(files, below...)
	}
	return files, nil
}

func filesBelow(dir string) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		name := entry.Name()
		path := filepath.Join(dir, name)
		switch {
		case name == "_delta_log", name == ".hoodie":
			return nil, fmt.Errorf("%s is a Delta or Hudi table, whose files may hold deleted rows: "+
				"export it as plain Parquet", dir)
		case name[0] == '.', name[0] == '_' && !strings.Contains(name, "="): // checksums, _SUCCESS, _temporary
		case entry.IsDir():
			below, err := filesBelow(path)
			if err != nil {
				return nil, err
			}
			files = append(files, below...)
		default:
			files = append(files, path)
		}
	}
	return files, nil
}

// FindFolders gives the inputs their folders. The absolute path makes the working directory irrelevant.
// A new stream keeps 007 as a string; in an existing one, the field decides.
func FindFolders(inputs []*File, newStream bool) error {
	textual := map[string]bool{dictionary.SymbolField: true}
	for _, in := range inputs {
		if in.Once {
			continue
		}
		path, err := filepath.Abs(strings.TrimSuffix(in.Name, ":"+in.member))
		if err != nil {
			return fmt.Errorf("%s: %w", in.Name, err)
		}
		if in.member != "" {
			path = filepath.Dir(path) + "/" + in.member
		}
		in.folders = FoldersOf(path)
		for _, f := range in.folders {
			n, err := strconv.ParseInt(f.Value, 10, 64)
			if f.Value != "" && (err != nil || newStream && strconv.FormatInt(n, 10) != f.Value) {
				textual[f.Key] = true
			}
		}
	}
	for _, in := range inputs {
		for i := range in.folders {
			in.folders[i].numeric = !textual[in.folders[i].Key]
		}
	}
	return nil
}

// asColumn returns the column that a file would have in place of the folder.
func (f Folder) asColumn() *fileColumn {
	c := columnar.Column{Name: f.Key, Type: columnar.String}
	if f.numeric || (schema.Field{Name: f.Key, Kind: schema.I64}).IsTime() {
		c.Type, c.Bits = columnar.Int, 64
	}
	return &fileColumn{Column: c}
}

// withFolderFields adds fields for the folders to the schema of a new stream. Any directory of a path may have
// an equals sign, so one that gives no valid field is left to the note about columns that are not kept.
func withFolderFields(fields []schema.Field, columns []string, inputs []*File, o Overrides) []schema.Field {
	for _, in := range inputs {
		for _, f := range in.folders {
			c := f.asColumn()
			if i, _ := textio.FindColumn(columns, f.Key); i >= 0 || !c.becomesField() {
				continue
			}
			columns = append(columns, f.Key)
			field, err := c.field(o.scale(f.Key))
			if err != nil {
				continue
			}
			more := append(slices.Clone(fields), field)
			if _, err := schema.New(schema.Nanosecond, more...); err == nil {
				fields = more
			}
		}
	}
	return fields
}

// addFolders returns the table's columns, followed by the folders that the file has no column for.
func (r *Reader) addFolders() []string {
	columns := slices.Clone(r.table.columns())
	r.fileColumns = len(columns)
	_, json := r.table.(*jsonTable) // its columns are the wanted keys, which a row may lack
	for _, f := range r.in.folders {
		f.column, _ = textio.FindColumn(columns, f.Key)
		if f.column < 0 {
			f.column = len(columns)
			columns = append(columns, f.Key)
		} else if !json {
			continue
		}
		r.folders = append(r.folders, f)
	}
	r.cells = make([]string, len(columns))
	return columns
}

// folderOf returns the folder that is a column, or nil.
func (r *Reader) folderOf(column string) *Folder {
	for i, f := range r.folders {
		if textio.FoldName(f.Key) == textio.FoldName(column) {
			return &r.folders[i]
		}
	}
	return nil
}

// settleFolders finds the input's partition once the columns are bound. Text files lie in all kinds of
// directories, so for them only the folders count that the import reads.
func (b *binder) settleFolders() {
	r := b.r
	_, typed := r.table.(*columnarTable)
	r.in.Partition, r.in.Merged = nil, false
	for _, f := range r.folders {
		if typed || b.used[f.column] {
			r.in.Partition = append(r.in.Partition, f)
			r.in.Merged = r.in.Merged || !slices.ContainsFunc(r.bindings,
				func(b binding) bool { return b.from == f.column })
		}
	}
	r.folders = slices.DeleteFunc(r.folders, func(f Folder) bool { return !b.used[f.column] })
}

// withFolders returns a row's cells with the values of the folders.
func (r *Reader) withFolders(cells []string) []string {
	if len(r.folders) == 0 {
		return cells
	}
	clear(r.cells)
	copy(r.cells, cells[:min(len(cells), r.fileColumns)])
	for _, f := range r.folders {
		if r.cells[f.column] == "" {
			r.cells[f.column] = f.Value
		}
	}
	return r.cells
}
