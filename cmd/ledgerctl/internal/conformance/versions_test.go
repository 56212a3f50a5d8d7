package conformance

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// A versioned is a site with an empty stream, whose first version has four bytes of padding.
type versioned struct {
	*cell
	db     *store.Store
	first  *store.Stream // opened before any change, without a schema
	random *rand.Rand
	want   *schematest.Model
}

var versionTests = []struct {
	name string
	run  func(*versioned)
}{
	{"chains", (*versioned).chains}, {"padding", (*versioned).fieldInPadding}, {"retry", (*versioned).retry},
	{"refusals", (*versioned).refusals}, {"dictionary", (*versioned).dictionary}, {"consumer", (*versioned).consumer},
	{"named", (*versioned).bindNamed},
}

// TestSchemaVersions runs wherever a schema can change. The tests of one site share its servers.
func TestSchemaVersions(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(path, token); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", path)
	for i, location := range []string{directory, served, replicated} {
		for k, s := range []site{{location, false}, {location, true}} {
			t.Run(s.name(), func(t *testing.T) {
				if s.set != (location == served) {
					longtest.MoreCases(t)
				}
				if location != directory {
					longtest.Slow(t)
				}
				t.Parallel()
				c := &cell{t, &fixture{site: s, base: t.TempDir()}}
				defer c.close(t)
				c.startEmpty()
				for _, test := range versionTests {
					t.Run(test.name, func(t *testing.T) {
						test.run((&cell{t, c.fixture}).newVersioned(rand.New(rand.NewPCG(uint64(i), uint64(k)))))
					})
				}
			})
		}
	}
}

func (c *cell) startEmpty() {
	c.root = filepath.Dir(c.dir())
	c.ok(os.Mkdir(c.root, 0o700))
	switch c.location {
	case served:
		c.serve("")
	case replicated:
		c.startCluster()
	}
}

func (c *cell) newVersioned(random *rand.Rand) *versioned {
	create := "create $S --capacity 32 --field a:i16 --field b:u8 --field c:i8"
	if c.set {
		create += " --partitions 3 --key b"
	}
	c.must(create)
	db, err := connect.Open(c.Context(), c.root, connect.Options{})
	c.ok(err)
	c.Cleanup(func() {
		c.ok(db.Close())
		c.must("rm $S --yes")
	})
	v := &versioned{cell: c, db: db, random: random}
	v.first = v.open(nil)
	v.want = schematest.New(v.first.Schema())
	v.want.Keep = []string{"b"}
	return v
}

func (v *versioned) open(version *schema.Schema) *store.Stream {
	v.Helper()
	s, err := v.db.Open(v.Context(), "s", store.OpenOptions{Schema: version, MaxStaleness: new(time.Duration)})
	v.ok(err)
	return s
}

func (v *versioned) is(err, want error) {
	v.Helper()
	if !errors.Is(err, want) {
		v.Fatalf("got %v, want %v", err, want)
	}
}

// post appends over HTTP, at the leader. headers alternate between names and values.
func (v *versioned) post(body string, headers ...string) (string, error) {
	api := v.apis[0]
	for i, node := range v.nodes {
		if node.Leader().Here {
			api = v.apis[i]
		}
	}
	address := api + v.expand("/api/v1/streams/s$PART/records")
	if !slices.Contains(headers, typeRows) {
		address += "?raw=1"
	}
	r, err := http.NewRequestWithContext(v.Context(), http.MethodPost, address, strings.NewReader(body))
	v.ok(err)
	r.Close = true
	r.Header.Set("Authorization", "Bearer "+token)
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	resp, err := (&http.Client{Timeout: patience}).Do(r)
	v.ok(err)
	text, err := io.ReadAll(resp.Body)
	if v.ok(cmp.Or(err, resp.Body.Close())); resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %d: %s", resp.StatusCode, text)
	}
	return resp.Header.Get("Ledger-First"), nil
}

// tableOf returns rows as stored integers, without their sequence numbers.
func tableOf(s *schema.Schema, rows []byte) table {
	t := table{columns: []string{"ts"}}
	for _, f := range s.Fields() {
		t.columns = append(t.columns, f.Name)
	}
	for record := range slices.Chunk(rows, s.Width()) {
		values := []any{schema.Time(record)}
		for i, f := range s.Fields() {
			values = append(values, string(schema.Field{Kind: f.Kind}.AppendValue(nil, s.Int(record, i))))
		}
		t.add(values...)
	}
	return t
}

func csvOf(t table) string {
	return strings.Join(append([]string{strings.Join(t.columns, ",")}, t.lines(t.columns)...), "\n") + "\n"
}

// appendIn appends random records in version n, in one of the ways that the site has.
func (v *versioned) appendIn(n int, s *store.Stream, small bool) {
	view := v.want.Views[n-1]
	rows := v.want.RandomRows(v.random, view, 1+v.random.IntN(20), small)
	var err error
	switch way := v.random.IntN(6); {
	case way == 5 && v.hasPython():
		err = v.python(fmt.Sprintf("append_raw(%q, %q)", view.Schema, csvOf(tableOf(view.Schema, rows)))).err
	case way == 0 && v.location != directory: // the test holds a directory's lock
		err = v.pipe(string(rows), fmt.Sprint("append $S --raw --schema-version ", n)).err
	case way == 1 && v.location != directory:
		err = v.pipe(csvOf(tableOf(view.Schema, rows)), "append $S --raw-values").err
	case way == 2 && v.location != directory && !v.set:
		_, err = v.post(string(rows), "Content-Type", typeRows, "Ledger-Schema", view.Schema.String())
	case way == 3 && v.location != directory && !v.set:
		_, err = v.post(csvOf(tableOf(view.Schema, rows)), "Content-Type", "text/csv")
	default:
		_, err = s.Append(v.Context(), rows)
	}
	v.ok(err)
}

const typeRows = "application/vnd.ledger.records"

func (v *versioned) scan(s *store.Stream) result {
	var rows []byte
	for step, err := range s.Scan(v.Context(), store.ScanRequest{}) {
		if err == nil {
			rows, err = step.AppendRows(rows)
		}
		if err != nil {
			return result{err: err}
		}
	}
	return result{table: tableOf(s.Schema(), rows)}
}

// readIn compares every way to read in version n with the model.
func (v *versioned) readIn(n int, s *store.Stream) {
	view := v.want.Views[n-1]
	rows, fits := v.want.Rows(view, 0, v.want.Len())
	flags := fmt.Sprint(" $S $FRESH --raw-values --schema-version ", n)
	inVersion := fmt.Sprintf("client.stream('s', schema=%q).read(raw=True)", view.Schema)
	if !fits {
		v.is(v.scan(s).err, stream.ErrSchemaChanged)
		v.refused(v.command("dump"+flags), "does not fit")
		if v.hasPython() {
			v.refused(v.python(inVersion), "does not fit")
		}
		return
	}
	want := tableOf(view.Schema, rows)
	v.equal(v.scan(s), want)
	v.equal(v.command("dump"+flags), want)
	v.equal(v.command("tail -n 1000"+flags), want)
	if v.hasPython() {
		v.equal(v.python(inVersion), want)
	}
	if !v.set {
		v.equal(v.command("export -o - --format csv"+flags), want)
		v.equal(v.command("get"+flags+" 0"), table{want.columns, want.rows[:1]})
	}
	if n == len(v.want.Views) && v.location != directory {
		v.equal(v.request(http.MethodGet, "/records?format=csv&raw=1", ""), want)
	}
	for _, name := range want.columns[1:] {
		value := want.rows[len(want.rows)-1][name]
		i, _ := view.Schema.Index(name)
		last := rows[len(rows)-view.Schema.Width():]
		where := name + " == " + string(view.Schema.Field(i).AppendValue(nil, view.Schema.Int(last, i)))
		got, err := s.Query(v.Context(), "query", report.Args{"select": "count()", "where": where})
		v.ok(err)
		count := len(filter(want.rows, func(r row) bool { return r[name] == value }))
		if got.Rows[0][0] != strconv.Itoa(count) {
			v.Fatalf("version %d: %s: got %v, want %d", n, where, got.Rows, count)
		}
	}
}

// exportNewest reads the columnar exports back.
func (v *versioned) exportNewest() {
	s := v.want.Newest().Schema
	rows, _ := v.want.Rows(v.want.Newest(), 0, v.want.Len())
	for _, format := range []string{"parquet", "arrow"} {
		v.must("export $S $FRESH -o $TMP/all." + format)
		v.must("create $TMP/" + format + " --durability os --field " +
			strings.Join(strings.Fields(s.String())[1:], " --field "))
		v.must(fmt.Sprintf("import $TMP/%s $TMP/all.%[1]s -p %[1]s", format))
		v.equal(v.command("dump --raw-values $TMP/"+format), tableOf(s, rows))
	}
	v.must("export $S $FRESH -o $TMP/all.seg")
	f, _, err := segment.OpenSelf(v.expand("$TMP/all.seg"))
	v.ok(err)
	defer f.Evict()
	g, err := f.Acquire()
	v.ok(err)
	defer f.Release()
	got, err := g.Rows(nil, 0, g.Len())
	v.equal(result{table: tableOf(s, got), err: err}, tableOf(s, rows))
}

// chains appends and reads in every version while the schema changes at random.
func (v *versioned) chains() {
	handles := []*store.Stream{v.first}
	for step := range 5 {
		for range 3 {
			n := 1 + v.random.IntN(len(handles))
			v.appendIn(n, handles[n-1], step < 3)
		}
		for i, s := range handles {
			v.readIn(i+1, s)
		}
		c := v.want.RandomChange(v.random)
		now, err := v.open(nil).Alter(v.Context(), stream.Change{Schema: &c})
		if v.ok(err); !now.Schema.Equal(v.want.Newest().Schema) {
			v.Fatalf("Alter returned %v, want %v", now.Schema, v.want.Newest().Schema)
		}
		handles = append(handles, v.open(now.Schema))
	}
	v.must("verify $S")
	if !v.set {
		v.exportNewest()
	}
}

type (
	before struct {
		Seq uint64
		TS  int64
		A   int16
		B   uint8
		C   int8
		_   [4]byte
	}
	after struct {
		Seq uint64
		TS  int64
		A   int16
		B   uint8
		C   int8
		Fee uint32
	}
)

// rowOf returns a record of version 1 whose padding is not zero. In a set it belongs to partition 1.
func (v *versioned) rowOf(ts int64) []byte {
	s := v.first.Schema()
	route, err := v.first.Router()
	v.ok(err)
	record := bytes.Repeat([]byte{0x55}, s.Width())
	schema.PutSeq(record, 0)
	schema.PutTime(record, ts)
	for key := int64(0); v.set && route(record) != 1; key++ {
		v.ok(s.PutInt(record, 1, key))
	}
	return record
}

func (v *versioned) holdsFees(fees ...int) {
	v.Helper()
	want := newTable("fee")
	for _, fee := range fees {
		want.add(fee)
	}
	v.equal(v.command("dump $S $FRESH"), want)
}

// fieldInPadding adds a field that leaves the width unchanged, so that only the version tells records apart.
func (v *versioned) fieldInPadding() {
	ctx := v.Context()
	_, err := v.first.Append(ctx, v.rowOf(1))
	v.ok(err)
	v.must("alter $S --add fee:u32=7") // in a directory, through the writer's control socket
	_, err = v.first.Append(ctx, v.rowOf(2))
	v.ok(err)
	unnamed := v.open(nil)
	_, err = unnamed.Append(ctx, v.rowOf(3))
	v.is(err, stream.ErrSchemaChanged)
	old, err := store.Bind[before](unnamed)
	v.ok(err)
	_, err = old.Append(ctx, []before{{TS: 3}})
	v.ok(err)
	newer, err := store.Bind[after](unnamed)
	v.ok(err)
	_, err = newer.Append(ctx, []after{{TS: 4, Fee: 9}})
	v.ok(err)
	v.holdsFees(7, 7, 7, 9)
	if v.location == directory {
		return
	}
	v.refused(v.pipe(string(v.rowOf(5)), "append $S --raw"), "--schema-version")
	_, err = v.post(string(v.rowOf(5)), "Content-Type", typeRows)
	v.ok(err)
	v.holdsFees(7, 7, 7, 9, 7)
}

func (v *versioned) retry() {
	retry := func(s *store.Stream) store.Appended {
		if v.set {
			s, _ = s.Partition(1)
		}
		o := stream.AppendOptions{Producer: stream.ProducerID{1}, Number: 1, NewProducer: true}
		done, err := s.AppendWith(v.Context(), v.rowOf(1), o)
		v.ok(err)
		return done[0]
	}
	text := csvOf(tableOf(v.first.Schema(), v.rowOf(2)))
	post := func(body string) (string, error) {
		return v.post(body, "Content-Type", "text/csv", "Ledger-Producer", strings.Repeat("2", 32)+"/1")
	}
	first := retry(v.first)
	if v.location != directory {
		_, err := post(text)
		v.ok(err)
	}
	v.must("alter $S --add fee:u32=7 --change a:i64 --rename b=key")
	if again := retry(v.open(v.first.Schema())); !again.Repeated || again.Range != first.Range {
		v.Errorf("the retry returned %+v after %+v", again, first)
	}
	if v.location == directory {
		v.holdsFees(7)
		return
	}
	if seq, err := post(text); err != nil || seq != "1" {
		v.Errorf("the retry over HTTP returned %q, %v", seq, err)
	}
	_, err := post(strings.NewReplacer("ts,", "fee,ts,", "\n2,", "\n8,2,").Replace(text))
	v.refused(result{err: err}, "status 409")
	v.holdsFees(7, 7)
}

func (v *versioned) refusals() {
	narrow := &schema.Change{Widen: []schema.Field{{Name: "a", Kind: schema.I8}}}
	for _, c := range []stream.Change{{Schema: narrow}, {Schema: narrow, Capacity: new(64)}} {
		_, err := v.first.Alter(v.Context(), c)
		v.is(err, schema.ErrNeedsMigration)
		v.is(err, stream.ErrOption)
	}
	v.refused(v.command("alter $S --change a:i16:2"), "NEW --change a:i16:2")
	v.refused(v.command("alter $S --drop nothing"), "no field")
	v.refused(v.command("dump $S --schema-version 2"), "newest version")
	if v.set {
		v.refused(v.command("alter $S@1 --add fee:u32"), "whole set")
		v.refused(v.command("alter $S --drop b --capacity 64"), "partition key")
		v.refused(v.command("alter $S --drop b"), "partition key")
	}
	if v.set && v.location == directory {
		v.refused(v.command("alter $S/001 --add fee:u32"), "whole set")
	}
	all, err := v.first.Describe(v.Context())
	v.ok(err)
	for _, d := range all {
		if d.Config.History != nil || d.Config.Capacity != 32 {
			v.Errorf("a refused change left %+v", d.Config)
		}
	}
	v.must("alter $S --rename b=key --capacity 64")
	v.must("alter $S --rename b=key") // a retry
	want := newTable("version change")
	for range all {
		want.add(1, "")
		want.add(2, "rename b=key")
	}
	v.equal(v.command("stat $S $FRESH --versions"), want)
	if now, err := v.first.Describe(v.Context()); err != nil || v.set && now[0].Config.Key != "key" {
		v.Errorf("after the rename: %+v, %v", now, err)
	}
}

// A dictionary follows its field through a rename, and hands out no code that a handle would truncate.
func (v *versioned) dictionary() {
	ctx, texts := v.Context(), make([]string, 128)
	for i := range texts {
		texts[i] = fmt.Sprint("S", i)
	}
	_, err := v.first.Intern(ctx, "c", texts[:127]...)
	v.ok(err)
	_, err = v.first.Dictionary(ctx) // fills the caches
	v.ok(err)
	v.must("alter $S --change c:i16 --rename c=name")
	newer := v.open(nil)
	d, err := newer.Dictionary(ctx)
	if v.ok(err); d.Len("name") != 127 {
		v.Errorf("the renamed field has %d strings", d.Len("name"))
	}
	if codes, err := newer.Intern(ctx, "name", "S0", "S127"); err != nil || !slices.Equal(codes, []uint64{1, 128}) {
		v.Errorf("got the codes %v, %v", codes, err)
	}
	_, err = v.first.Intern(ctx, "c", "S127")
	v.is(err, stream.ErrSchemaChanged)
}

// A follower and a consumer keep their version, and stop at a value that does not fit it.
func (v *versioned) consumer() {
	ctx, cancel := context.WithTimeout(v.Context(), patience)
	defer cancel()
	old, err := store.Bind[before](v.first)
	v.ok(err)
	_, err = old.Append(ctx, []before{{TS: 1, A: 1}})
	v.ok(err)
	var got []int16
	for batch, err := range old.Consume(ctx, "reader", store.ConsumeOptions{}) {
		if err != nil {
			v.is(err, stream.ErrSchemaChanged)
			break
		}
		if got = append(got, batch[0].A); len(got) == 1 {
			v.must("alter $S --change a:i64")
		}
		s := v.open(nil)
		s, err = s.WithSchema(s.Schema())
		v.ok(err)
		record := make([]byte, s.Schema().Width())
		v.ok(s.Schema().PutInt(record, 0, 1000*int64(batch[0].A)))
		_, err = s.Append(ctx, record)
		v.ok(err)
	}
	if !slices.Equal(got, []int16{1, 1000}) {
		v.Errorf("got %v", got)
	}
}

// TestStateAcrossChange continues positions and books from files that were saved before a change.
func TestStateAcrossChange(t *testing.T) {
	c := &cell{t, &fixture{location: directory, data: plain, base: t.TempDir()}}
	c.start()
	queries := map[string]string{"positions": "positions $S --taker account --where kind==1",
		"book": "book $S --records events"}
	for name, line := range queries {
		c.must(line + " --save $TMP/" + name)
	}
	c.must("alter $S --add note:u64=5 --change account:u64 --drop fee")
	c.add("$S", c.model.upcoming(5))
	for name, line := range queries {
		c.equal(c.command(line+" --opening $TMP/"+name), c.must(line).table)
	}
	c.must("alter $S --rename sym=ticker")
	for name, line := range queries {
		line += " --opening $TMP/" + name
		c.refused(c.command(line), "sym")
		c.must(line + " --schema-version 2")
	}
}
