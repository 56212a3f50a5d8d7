package importer

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/extensions"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/testkit/arrowparquet"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

const someUUID = "123e4567-e89b-12d3-a456-426614174000"

// created returns the directory of a new stream with these fields, or one without a stream for "".
func created(t *testing.T, fields string) string {
	dir := filepath.Join(t.TempDir(), "s")
	if fields != "" {
		var list []schema.Field
		for field := range strings.FieldsSeq(fields) {
			list = append(list, orFail(schema.ParseField(field)))
		}
		o := stream.Options{Schema: orFail(schema.New(0, list...)), Durability: stream.Os, Capacity: 64}
		orFail(0, orFail(stream.Create(dir, o)).Close())
	}
	return dir
}

// importIDs imports a file. It returns the stream's schema and its values of the field id, then the notes.
func importIDs(t *testing.T, dir string, s source.Settings, content string) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	orFail(0, os.WriteFile(path, []byte(content), 0o600))
	s.Preset = cmp.Or(s.Preset, "csv")
	if s.Preset == "csv" || s.Preset == "jsonl" {
		s.TimeColumn = "ts"
	}
	o, err := Resolve(&s, []string{path}, nil)
	if err != nil {
		return "", err
	}
	notes := ""
	o.Dir, o.Stream = dir, stream.Options{Durability: stream.Os, Capacity: 64}
	o.Note = func(format string, a ...any) {
		if note, ok := strings.CutPrefix(fmt.Sprintf(format, a...), path); ok {
			notes += note
		}
	}
	if _, err := Import(t.Context(), o); err != nil {
		return "", err
	}
	var ids []string
	for _, r := range records(t, dir) {
		if m, _ := r.s.Member("id"); m.Kind.IsID() {
			ids = append(ids, string(m.AppendID(nil, m.Bytes(r.rec))))
		}
	}
	return fmt.Sprintf("%v %q%s", orFail(stream.ReadInfo(dir)).Schema, ids, notes), nil
}

// idFile returns CSV with the values in the column ID.
func idFile(values ...string) string {
	file := "ts,ID\n"
	for i, v := range values {
		file += fmt.Sprintf("%d,%s\n", 1700000000+i, v)
	}
	return file
}

func uuidArray() arrow.Array {
	storage := arrayOf(&arrow.FixedSizeBinaryType{ByteWidth: 16}, `["Ej5FZ+ibEtOkVkJmFBdAAA==", null]`)
	return array.NewExtensionArrayWithStorage(extensions.NewUUIDType(), storage)
}

// exportOf returns an Arrow file that says that it was exported from a stream with these fields.
func exportOf(fields, column string, a arrow.Array) string {
	b := batchOf(column, a)
	meta := arrow.NewMetadata([]string{"ledger.schema"}, []string{"ns " + fields})
	s := arrow.NewSchema(b.Schema().Fields(), &meta)
	return string(arrowFile(array.NewRecordBatch(s, b.Columns(), b.NumRows())))
}

type idCase struct {
	stream   string // its fields, if it exists
	settings source.Settings
	file     string
	want     string // after "error: ", a part of the message
}

func mapping(maps ...string) source.Settings { return source.Settings{Maps: maps} }

func textIDCases() []idCase {
	const oneUUID = `ns id:uuid ["` + someUUID + `"]`
	const listedID = `{"seq":0,"ts":1700000000,"id":"1.23457E+15"}`
	unit := schema.Nanosecond
	return []idCase{
		{"", mapping("id=ID:char8"), idFile("0001", "", "0", "12345678", "'=1", "e\u0301"),
			`ns id:char8 ["0001" "" "0" "12345678" "=1" "é"]`},
		{"id:char8", source.Settings{}, idFile("0001"), `ns id:char8 ["0001"]`},
		{"id:char8", mapping("id=ID:text"), idFile("0001"), `ns id:char8 ["0001"]`},
		{"id:char8", source.Settings{Empty: []string{"id=none"}}, idFile("", "a"), `ns id:char8 ["none" "a"]`},
		{"id:char8", source.Settings{Sets: []string{"id=007"}}, idFile("a"), `ns id:char8 ["007"]`},
		{"id:char8 sym:char8", source.Settings{Symbol: "123456789"}, idFile("a"), "error: sym: \"123456789\" has 9 bytes"},
		{"id:char8", source.Settings{Preset: "jsonl"}, text(`{"ts":1700000000,"id":1.50}`, `{"ts":1700000001,"id":null}`),
			`ns id:char8 ["1.50" ""]`},
		{"id:char8", source.Settings{}, idFile("a", "123456789"), "error: line 3, column id: bad ID: id: \"123456789\" has 9"},
		{"id:char8", source.Settings{}, idFile(""),
			`ns id:char8 [""]: no row has a value in id, so no record has an ID in id`},
		{"id:char16", source.Settings{}, idFile("1.23457E+15"), "error: spreadsheet"},
		{"id:char16", source.Settings{Preset: "jsonl"}, `{"ts":1700000000,"id":"1.23457E+15"}`, "error: spreadsheet"},
		{"id:char16", source.Settings{Preset: "jsonl"}, listedID, `ns id:char16 ["1.23457E+15"]`},
		{"", source.Settings{Preset: "jsonl", Maps: []string{"id=id:char16"}}, listedID, `ns id:char16 ["1.23457E+15"]`},
		{"id:char8", mapping("id=ID:{a=1}"), idFile("a"), "error: cannot take {a=1}"},
		{"id:u64", mapping("id=ID:char8"), idFile("0001"), "error: asks for the ID id:char8"},
		{"qty:i64 side:char8", source.Settings{Maps: []string{"qty=ID"}, Values: spelling{SignedQty: true}}, idFile("1"),
			"error: --signed-qty"},
		{"", mapping("id=ID:char20"), "", "error: use char24"},
		{"", mapping("id=ID:char8:2"), "", "error: neither a decimal"},
		{"", mapping("id=ID:inline"), "", "error: inline belongs to uuid"},
		{"", mapping("id.1of1=ID:u64"), idFile("1"), `error: no field "id.1of1"`},

		{"", mapping("id=ID:uuid"), idFile(someUUID), "ns id_hi:u64 id_lo:u64 []"},
		{"", mapping("id=ID:uuid:inline"), idFile(strings.ToUpper(someUUID)), oneUUID},
		{"id:uuid", mapping("id=ID:uuid"), idFile(someUUID), oneUUID},
		{"id:uuid", mapping("id=ID:uuid:inline"), idFile(someUUID), oneUUID},
		{"id:uuid", source.Settings{Maps: []string{"id=ID:uuid"}, Unit: &unit}, idFile(someUUID), oneUUID},
		{"id:uuid", source.Settings{}, idFile(someUUID[1:]), "error: line 2, column id: bad ID: id: \"23e4"},
		{"id:char40", mapping("id=ID:uuid"), idFile("A-17"), "error: is not a UUID"},
	}
}

const uuidAndNone = `ns id:uuid ["` + someUUID + `" ""]`

func arrowIDCases() []idCase {
	uuids, texts := string(arrowFile(batchOf("id", uuidArray()))), arrow.BinaryTypes.String
	arrows := source.Settings{Preset: "arrow"}
	return []idCase{
		{"", source.Settings{Preset: "arrow", Empty: []string{"id=none"}}, uuids, "ns id:u32 n:i8 []"},
		{"", source.Settings{Preset: "arrow", Maps: []string{"id=id:uuid:inline"}}, uuids, uuidAndNone},
		{"id:uuid", arrows, uuids, uuidAndNone},
		{"", arrows, string(arrowFile(batchOf("id.1of1", arrayOf(arrow.PrimitiveTypes.Uint64, `[7]`)))),
			"error: cannot be the name of a field"},
		{"", arrows, exportOf("id:char8", "id", arrayOf(texts, `["0", null]`)), `ns id:char8 ["0" ""]`},
		{"id:char8", arrows, exportOf("id:u32", "id", arrayOf(texts, `["0", "(string 0)", "a"]`)),
			`ns id:char8 ["" "0" "a"]`},
		{"id:char8", arrows, exportOf("id:u32", "id", arrayOf(texts, `["(code 7)"]`)), "error: had lost"},
		{"id:char8", arrows, exportOf("id:u32", "id", arrayOf(arrow.PrimitiveTypes.Uint32, `[7]`)),
			"error: may stand for strings"},
	}
}

func parquetIDCases(t *testing.T) []idCase {
	parquetOf := func(a arrow.Array) string { return string(arrowparquet.Write(t, batchOf("id", a))) }
	parquets, texts := source.Settings{Preset: "parquet"}, arrow.BinaryTypes.String
	return []idCase{
		{"id:uuid", parquets, parquetOf(uuidArray()), uuidAndNone},
		{"id:char8", parquets, parquetOf(arrayOf(texts, `["0", null, "007"]`)), `ns id:char8 ["0" "" "007"]`},
		{"id:char8", parquets, parquetOf(arrayOf(arrow.PrimitiveTypes.Int64, `[17, 0]`)), `ns id:char8 ["17" "0"]`},
		{"id:char24", parquets, parquetOf(arrayOf(arrow.PrimitiveTypes.Float64, `[17, 12345678901234567890]`)),
			"error: row 2, column id"},
	}
}

func TestImportsIntoIDs(t *testing.T) {
	longtest.Slow(t)
	t.Run("text", func(t *testing.T) { checkIDCases(t, textIDCases()) })
	t.Run("arrow", func(t *testing.T) { checkIDCases(t, arrowIDCases()) })
	t.Run("parquet", func(t *testing.T) { checkIDCases(t, parquetIDCases(t)) })
}

func checkIDCases(t *testing.T, cases []idCase) {
	for _, c := range cases {
		got, err := importIDs(t, created(t, c.stream), c.settings, c.file)
		refusal, refused := strings.CutPrefix(c.want, "error: ")
		if refused && (err == nil || !strings.Contains(err.Error(), refusal)) || !refused && got != c.want {
			t.Errorf("%v into %q: %s, %v\nwant %s", c.settings.Maps, c.stream, got, err, c.want)
		}
	}
}

func TestPresetFillsAUUIDInPlaceOfItsHalves(t *testing.T) {
	dir := created(t, "px:i64:8 trade:u64 taker:uuid maker_hi:u64 maker_lo:u64 sym:u32")
	match := `{"type":"match","trade_id":1,"maker_order_id":"00000000-0000-0000-0000-000000000007","taker_order_id":"` +
		someUUID + `","side":"sell","size":"1","price":"2","product_id":"A","sequence":1,"time":"2021-04-17T16:43:37Z"}`
	if _, err := importIDs(t, dir, source.Settings{Preset: "coinbase"}, match); err != nil {
		t.Fatal(err)
	}
	r := records(t, dir)[0]
	taker, _ := r.s.Member("taker")
	if got := string(taker.AppendID(nil, taker.Bytes(r.rec))); got != someUUID || r.get("maker_lo") != "7" {
		t.Errorf("taker %s, maker_lo %s", got, r.get("maker_lo"))
	}
}

// The IDs share their words, so a key that ignored one would lose rows. Rows without an ID have no key.
func TestDedupeByIDsAgreesWithAMap(t *testing.T) {
	longtest.Slow(t)
	words := []string{"AAAAAAAA", "BBBBBBBB", "CCCCCCCC"}
	for seed := range uint64(6) {
		rng := rand.New(rand.NewPCG(seed, 49))
		dir := created(t, "id:char24 venue:u8 px:i64")
		s := source.Settings{Dedupe: true, Key: []string{"id", "venue"}}
		var want []string
		known := map[string]bool{}
		for file := range 4 {
			content := "ts,id,venue,px\n"
			for _, n := range rng.Perm(80)[:30] {
				id := words[n%3] + words[n/3%3] + words[n/9%3]
				if n >= 54 {
					id = ""
				}
				row := fmt.Sprintf("%d,%s,%d,%d\n", 1700000000+n, id, n/27, n)
				if content += row; id != "" {
					content += row
				}
				if !known[row] {
					known[row] = true
					want = append(want, id)
				}
			}
			got, err := importIDs(t, dir, s, content)
			if err != nil || !strings.HasSuffix(got, fmt.Sprintf("%q", want)) {
				t.Fatalf("seed %d, file %d: %s, %v\nwant %q", seed, file, got, err, want)
			}
		}
		id := want[slices.IndexFunc(want, func(id string) bool { return id != "" })]
		conflict := fmt.Sprintf("ts,id,venue,px\n1700000000,%s,0,-1\n1700000000,%[1]s,1,-1\n", id)
		if _, err := importIDs(t, dir, s, conflict); !errors.Is(err, ErrConflict) {
			t.Errorf("seed %d: a known ID with another price: %v", seed, err)
		}
	}
}

func TestOverlapIsFoundByID(t *testing.T) {
	dir, s := created(t, "id:char16"), source.Settings{Key: []string{"id"}}
	for _, c := range []struct {
		file string
		want error
	}{
		{idFile("AAAAAAAA1", "AAAAAAAA2"), nil},
		{idFile("AAAAAAAA3", "AAAAAAAA4"), nil},
		{idFile("AAAAAAAA5", "AAAAAAAA2"), ErrOverlap},
	} {
		if _, err := importIDs(t, dir, s, c.file); !errors.Is(err, c.want) {
			t.Errorf("%q: %v, want %v", c.file, err, c.want)
		}
	}
}
