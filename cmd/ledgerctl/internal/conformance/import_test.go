package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/store"
)

// imports run through ledgerctl import and package importer. They follow the changes of the schema and of the
// number of partitions, so the stream "s" has retired fields and a grown layout too.
var imports = []operation{
	importing("import-folders", appendGroup, importFolders),
	importing("import-history", appendGroup, importHistory),
	importing("import-exports", appendGroup, importExports),
	onOwnStream(importing("import-compacted", compactGroup, importCompacted)),
	onOwnStream(importing("import-signed", signGroup, importSigned)),
	onOwnStream(importing("import-append-time", settingGroup, importAppendTime)),
	onOwnStream(importing("import-meanings", appendGroup, importMeanings)),
}

// importCoverage names, for each setting of a stream, the row that imports into a stream with it. An empty
// name means that the setting does not change which records a stream has or shows.
var importCoverage = map[string]string{
	"Schema": "import-exports", "History": "import-exports", "Partitions": "import-folders", "Key": "import-folders",
	"Tier": "import-history", "Retention": "import-history", "Layout": "import-history", "Capacity": "import-history",
	"Compaction": "import-compacted", "AppendTime": "import-append-time", "Meanings": "import-meanings",
	"Durability": "", "SyncEvery": "", "Backlog": "", "Journals": "", "FirstSeq": "", "AnyDurability": "",
}

func TestImportCoversEverySetting(t *testing.T) {
	for field := range reflect.TypeFor[store.Config]().Fields() {
		name, listed := importCoverage[field.Name]
		exists := slices.ContainsFunc(operations(), func(o operation) bool { return o.name == name })
		if !listed || name != "" && !exists {
			t.Errorf("store.Config.%s needs a row in imports and an entry in importCoverage", field.Name)
		}
	}
}

// An importFunc imports into a stream of the site through one front end, and returns the notes.
type importFunc func(name string, o importer.Options) (notes string, err error)

// importing returns a row whose scenario checks its own results. It returns the error of its first step,
// which a site may refuse.
func importing(name, group string, scenario func(*cell, importFunc) error) operation {
	return operation{name: name, group: group, changes: true, check: func(c *cell, r result) { c.ok(r.err) },
		cli: func(c *cell) result { return result{err: scenario(c, c.importByCommand)} },
		api: inGo(func(p program) result { return result{err: scenario(p.cell, p.importByPackage)} })}
}

func onOwnStream(o operation) operation {
	o.plainOnly = true
	return o
}

func (c *cell) importByCommand(name string, o importer.Options) (string, error) {
	args := slices.Concat([]string{"import", "$ROOT/" + name, "--preset", o.Preset}, o.Files)
	if o.TimeColumn != "" {
		args = append(args, "--time-column", o.TimeColumn)
	}
	if o.Key != nil {
		args = append(args, "--key", strings.Join(o.Key, ","))
	}
	if o.Rejects != nil {
		args = append(args, "--rejects", "$TMP/rejects.jsonl")
	}
	p := c.spawn(os.DevNull, fmt.Sprintf("%s --dedupe=%t --again=%t", strings.Join(args, " "), o.Dedupe, o.Again))
	err := c.finish(p).err
	return p.stderr.text(), err
}

func (p program) importByPackage(name string, o importer.Options) (notes string, err error) {
	o.Note = func(text string) { notes += text + "\n" }
	_, err = importer.Import(p.ctx, p.db, name, o)
	return notes, err
}

// csvImport writes a file and returns the options that import it.
func (c *cell) csvImport(name, text string) importer.Options {
	c.ok(os.MkdirAll(filepath.Dir(filepath.Join(c.base, name)), 0o700))
	return importer.Options{Files: []string{c.write(name, text)}, Preset: "csv", TimeColumn: "ts"}
}

// ownName returns a name that no other cell of the fixture has.
func (c *cell) ownName() string {
	path := strings.Split(c.Name(), "/")
	return strings.Join(path[len(path)-2:], "-")
}

func (c *cell) imported(run importFunc, name string, o importer.Options) (notes string) {
	c.Helper()
	notes, err := run(name, o)
	c.ok(err)
	return notes
}

func (c *cell) importRefused(run importFunc, name string, o importer.Options, reason string) {
	c.Helper()
	_, err := run(name, o)
	c.refused(result{err: err}, reason)
}

// importFolders takes the symbols from the folders of a partitioned data set.
func importFolders(c *cell, run importFunc) error {
	rs := c.model.upcoming(3)
	all := importer.Options{Preset: "csv", TimeColumn: "ts"}
	for _, r := range rs {
		text := strings.NewReplacer(",sym", "", ","+symbol(r.sym), "").Replace(input([]record{r}))
		all.Files = append(all.Files, c.csvImport("sym="+symbol(r.sym)+"/part.csv", text).Files...)
	}
	if _, err := run("s", all); err != nil {
		return err
	}
	c.model.append(rs)
	c.imported(run, "s", all)
	c.holdsModel()
	return nil
}

// importHistory compares a file with all records, including those in the bucket, and refuses dropped ones.
func importHistory(c *cell, run importFunc) error {
	o := c.csvImport("history.csv", input(slices.Concat(c.model.live(), c.model.upcoming(2))))
	o.Dedupe = true
	notes, err := run("s", o)
	if err != nil {
		return err
	}
	if strings.Contains(notes, "cannot check") {
		c.Errorf("new rows got the warning %q", notes)
	}
	c.model.append(c.model.upcoming(2))
	c.importRefused(run, "s", c.csvImport("old.csv", input(c.model.live()[:5])), importer.ErrOverlap.Error())
	c.holdsModel()
	gone := filter(c.model.records, func(r record) bool { return r.gone })
	if len(gone) == 0 {
		return nil
	}
	// A dry run says so too, and leaves the model in force.
	c.write("import.csv", input(gone))
	for _, flag := range []string{"--dedupe", ""} {
		p := c.spawn(os.DevNull, "import $S --dry-run "+flag+c.importFlags())
		c.ok(c.finish(p).err)
		if !strings.Contains(p.stderr.text(), "after retention") {
			c.Errorf("dropped rows are not refused: %q", p.stderr.text())
		}
	}
	return nil
}

// importExports finds every row of an export in the stream, and refuses the codes of a raw one.
func importExports(c *cell, run importFunc) error {
	o := c.csvImport("new.csv", input(c.model.upcoming(1)))
	if _, err := run("s", o); err != nil {
		return err
	}
	c.model.append(c.model.upcoming(1))
	c.must("export $S$PART $FRESH -o $TMP/all.parquet")
	all := importer.Options{Files: []string{c.expand("$TMP/all.parquet")}, Preset: "parquet", Dedupe: true}
	c.imported(run, "s", all)
	c.must("export $S$PART $FRESH -o $TMP/raw.arrow --raw-values")
	raw := importer.Options{Files: []string{c.expand("$TMP/raw.arrow")}, Preset: "arrow", Again: true}
	c.importRefused(run, "s", raw, "stand for strings")
	c.holdsModel()
	return nil
}

// importMeanings stores a stream's own codes and nulls, and takes them through an export to a new stream.
func importMeanings(c *cell, run importFunc) error {
	name := c.ownName()
	create := "create $ROOT/" + name + " --field px:i64 --field side:i8 --values side:{1=buy,-1=sell} --null px=-1"
	if err := c.command(create).err; err != nil {
		return err
	}
	rows := fmt.Sprintf("ts,px,side\n%s,10,buy\n%s,,sell\n", timestamp(0), timestamp(1))
	c.imported(run, name, c.csvImport("words.csv", rows))
	c.must("export $ROOT/" + name + " $FRESH -o $TMP/own.parquet")
	c.imported(run, name+"-copy", importer.Options{Files: []string{c.expand("$TMP/own.parquet")}, Preset: "parquet"})
	for _, stream := range []string{name, name + "-copy"} {
		got := c.must("query $ROOT/" + stream + " $FRESH --select sum(side),sum(px) --where side==buy||seq==1")
		if len(got.rows) != 1 || got.rows[0]["sum(side)"] != "0" || got.rows[0]["sum(px)"] != "10" {
			c.Errorf("%s has the sums %v, want 0 and 10", stream, got.rows)
		}
	}
	return nil
}

// updateRows returns the updates [from, to) as a file, one per second.
func updateRows(from, to int) string {
	text := "ts,order,qty\n"
	for i := from; i < to; i++ {
		order, qty := update(i)
		text += fmt.Sprintf("%s,%d,%d\n", timestamp(i), order, qty)
	}
	return text
}

// createOrders creates a stream for updateRows, and returns its name.
func (c *cell) createOrders(flags string) (string, error) {
	if c.set {
		flags += " --partitions 2 --key order"
	}
	name := c.ownName()
	return name, c.command("create $ROOT/" + name + " --field order:u32 --field qty:i64 --capacity 8 " + flags).err
}

// importCompacted imports longer copies of a file whose rows compaction has removed.
func importCompacted(c *cell, run importFunc) error {
	const first, longer = 100, 110
	name, err := c.createOrders("--compact-by order --tombstone qty==0")
	if err != nil {
		return err
	}
	dump := "dump $ROOT/" + name + " $FRESH"
	original := c.csvImport("first.csv", updateRows(0, first))
	c.imported(run, name, original)
	c.must("compact $ROOT/" + name)
	original.Dedupe = true
	c.imported(run, name, original) // it is recognized, so its rows need no comparison

	copied := c.csvImport("longer.csv", updateRows(0, longer))
	c.importRefused(run, name, copied, importer.ErrOverlap.Error())
	copied.Dedupe = true
	c.importRefused(run, name, copied, importer.ErrRemoved.Error())
	c.replays(c.command(dump), first)
	copied.Rejects = &strings.Builder{}
	c.imported(run, name, copied)
	c.imported(run, name, copied) // no row is new, and that is no error
	c.replays(c.command(dump), longer)

	later := c.csvImport("later.csv", updateRows(longer-2, longer+5))
	later.Dedupe = true
	if notes := c.imported(run, name, later); strings.Contains(notes, "compaction") {
		c.Errorf("new rows got the warning %q", notes)
	}
	c.replays(c.command(dump), longer+5)
	c.importRefused(run, name, c.csvImport("removed.csv", updateRows(12, 13)), importer.ErrRemoved.Error())
	return nil
}

// importSigned imports into a stream with tamper evidence, which must verify afterwards.
func importSigned(c *cell, run importFunc) error {
	const rows = 20
	name, err := c.createOrders("")
	if err != nil {
		return err
	}
	target := " $ROOT/" + name
	c.must("evidence init" + target + c.ownKey())
	c.imported(run, name, c.csvImport("signed.csv", updateRows(0, rows)))
	c.save("signed", "evidence checkpoint"+target+c.ownKey())
	c.must("verify" + target + " --against $TMP/signed --pubkey $TMP/keys.pub")
	signed := 0
	for _, row := range c.must("evidence status" + target).rows {
		signed += c.number(row["signed"])
	}
	if signed != rows {
		c.Errorf("%d of %d records are signed", signed, rows)
	}
	c.replays(c.command("dump"+target+" $FRESH"), rows)
	return nil
}

// importAppendTime finds known rows by their key, because the stream replaces their times.
func importAppendTime(c *cell, run importFunc) error {
	name, err := c.createOrders("--append-time")
	if err != nil {
		return err
	}
	c.imported(run, name, c.csvImport("first.csv", updateRows(0, 6)))
	o := c.csvImport("longer.csv", updateRows(0, 12))
	c.importRefused(run, name, o, "--accept overlap")
	o.Dedupe = true
	c.importRefused(run, name, o, "needs a key")
	o.Key = []string{"order"}
	c.imported(run, name, o)
	got := c.command("dump $ROOT/" + name + " $FRESH")
	c.replays(got, 12)
	if len(got.rows) != 12 {
		c.Errorf("%d records, want 12", len(got.rows))
	}
	return nil
}
