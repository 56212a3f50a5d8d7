package structs

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// memoryStream is a Stream that has only a dictionary.
type memoryStream struct {
	version *schema.Schema
	strings *dictionary.Dictionary
}

func (m memoryStream) Schema() *schema.Schema    { return m.version }
func (m memoryStream) Versions() *schema.History { return schema.NewHistory(m.version) }

func (m memoryStream) DictionaryOnDemand(context.Context) (*dictionary.Dictionary, error) {
	return m.strings, nil
}

func (m memoryStream) Intern(_ context.Context, field string, values ...string) (codes []uint64, _ error) {
	for _, text := range values {
		code, err := m.strings.Assign(field, text)
		if err != nil {
			return nil, err
		}
		codes = append(codes, code)
	}
	return codes, nil
}

type (
	moment    time.Time
	localTime struct{ time.Time }
	// day cannot parse the text of its zero value.
	day struct{ n int }
	// pair and quantum have only JSON methods, with and without quotes.
	pair    struct{ base, quote string }
	quantum struct{ hundredths int64 }
	// dealing takes any unknown text, such as "0", for a sale.
	dealing uint8
)

func (d day) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "day-%d", d.n), nil }

func (d *day) UnmarshalText(text []byte) (err error) {
	if d.n, err = strconv.Atoi(strings.TrimPrefix(string(text), "day-")); d.n < 1 {
		return errors.New("no such day")
	}
	return err
}

func (p pair) MarshalJSON() ([]byte, error) { return json.Marshal(p.base + "/" + p.quote) }

func (p *pair) UnmarshalJSON(data []byte) error {
	var text string
	err := json.Unmarshal(data, &text)
	p.base, p.quote, _ = strings.Cut(text, "/")
	return err
}

func (q quantum) MarshalJSON() ([]byte, error) {
	return schema.AppendDecimal(nil, q.hundredths, 2), nil
}

func (q *quantum) UnmarshalJSON(data []byte) (err error) {
	q.hundredths, err = values.ParseExact(string(data), schema.I64, 2)
	return err
}

func (d dealing) MarshalText() ([]byte, error) { return []byte([]string{"SLD", "BOT"}[d]), nil }

func (d *dealing) UnmarshalText(text []byte) error {
	*d = 0
	if string(text) == "BOT" {
		*d = 1
	}
	return nil
}

// A sample is a kind of field: its type, the options of its tag, and its values, of which some may be refused.
type sample struct {
	typ     reflect.Type
	options string
	value   func(*rand.Rand) any
}

func sampleOf[T any](options string, value func(*rand.Rand) T) sample {
	return sample{reflect.TypeFor[T](), options, func(rng *rand.Rand) any { return value(rng) }}
}

func oneOf[T any](values ...T) func(*rand.Rand) T {
	return func(rng *rand.Rand) T { return values[rng.IntN(len(values))] }
}

// withWrappers returns the samples of a type: as it is, as a pointer, and with a flag. null is the tag's option.
func withWrappers[T any](options, null string, value func(*rand.Rand) T) []sample {
	pointer := func(rng *rand.Rand) *T { return oneOf(nil, new(value(rng)))(rng) }
	flagged := func(rng *rand.Rand) sql.Null[T] {
		return oneOf(sql.Null[T]{}, sql.Null[T]{V: value(rng), Valid: true})(rng)
	}
	return []sample{sampleOf(options, value), sampleOf(options+null, pointer), sampleOf(options+null, flagged)}
}

func randomFloat(rng *rand.Rand) float64 {
	digits := strconv.FormatInt(rng.Int64()>>rng.IntN(63), 10)
	short, _ := strconv.ParseFloat(oneOf("", "-")(rng)+digits+"e-"+strconv.Itoa(rng.IntN(9)), 64)
	if rng.IntN(10) == 0 {
		return oneOf(0, 0.1+short/3, math.NaN(), math.Inf(1), 1e300, 5e-324)(rng)
	}
	return short
}

func randomTime(rng *rand.Rand) time.Time {
	if rng.IntN(10) == 0 {
		return oneOf(time.Time{}, time.Unix(0, 0), time.Unix(1, 1))(rng).UTC()
	}
	return time.UnixMilli(rng.Int64N(4e12)).UTC()
}

func timeSamples() []sample {
	millis := func(rng *rand.Rand) int64 { return rng.Int64N(4e12) }
	seconds := func(rng *rand.Rand) float64 { return float64(millis(rng)) / 1000 }
	return slices.Concat(
		withWrappers("", "", randomTime),
		withWrappers("", "", func(rng *rand.Rand) moment { return moment(randomTime(rng)) }),
		withWrappers("", "", func(rng *rand.Rand) localTime { return localTime{randomTime(rng)} }),
		withWrappers(",unit=ms", "", millis),
		withWrappers(",unit=us", "", func(rng *rand.Rand) uint64 { return rng.Uint64() >> rng.IntN(30) }),
		withWrappers(",unit=s", "", (*rand.Rand).Uint32),
		withWrappers(",unit=s", "", seconds),
		withWrappers(",unit=ms", "", func(rng *rand.Rand) string { return strconv.FormatInt(1+millis(rng), 10) }),
		withWrappers("", "", func(rng *rand.Rand) string {
			return time.UnixMilli(millis(rng)).UTC().Format(time.RFC3339Nano)
		}),
	)
}

func valueSamples() []sample {
	words := oneOf("", "a", "BTC-USD", "0", "0123456789abcdef", "0123456789abcdefg")
	return slices.Concat(
		withWrappers("", ",null=min", oneOf[int64](0, 1, -5, math.MinInt64, math.MaxInt64)),
		withWrappers(",u8", ",null=0", oneOf(0, 1, 255, 256, -1)),
		withWrappers("", ",null=2", oneOf(true, false)),
		withWrappers(",scale=8", ",null=min", randomFloat),
		withWrappers(",scale=4,u64", ",null=0", randomFloat),
		withWrappers(",scale=2,i32", ",null=-0.01", randomFloat),
		withWrappers(",scale=6", ",null=0", func(rng *rand.Rand) float32 { return float32(randomFloat(rng)) }),
		withWrappers(",scale=2,null=min", "", oneOf("", "0.00", "12.50", "-0.07", "0.001")),
		withWrappers(",scale=4", ",null=min", func(rng *rand.Rand) quantum { return quantum{rng.Int64N(1e6) - 9} }),
		withWrappers(",dict", "", words),
		withWrappers(",char16", "", words),
		withWrappers(",uuid", "", oneOf([16]byte{}, [16]byte{15: 1})),
		withWrappers(",dict", "", oneOf(day{}, day{3}, day{-1})),
		withWrappers(",char16", "", oneOf(day{}, day{3})),
		withWrappers(",dict=u16", "", oneOf(pair{}, pair{"OAK", "EUR"}, pair{`"`, "1"})),
		[]sample{sampleOf(",scale=2,null=0", oneOf(nil, big.NewRat(1, 4), big.NewRat(1, 3), new(big.Rat)))},
	)
}

// TestWhatEncodeAcceptsDecodeReturns is the promise of typed handles, for random struct types.
func TestWhatEncodeAcceptsDecodeReturns(t *testing.T) {
	times, values := timeSamples(), valueSamples()
	accepted, refused := map[string]int{}, 0
	for seed := range longtest.Pick(1500, 3000, 100_000) {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		samples := map[string]sample{"ts": oneOf(times...)(rng), "a": oneOf(values...)(rng)}
		for name, from := range map[string][]sample{"b": values, "c_ts": times,
			"side": {sampleOf(",u8,scale=0", oneOf[dealing](0, 1))}} {
			if own := rand.New(rand.NewPCG(uint64(seed), uint64(len(name)))); own.IntN(2) == 0 {
				samples[name] = oneOf(from...)(own)
			}
		}
		var fields []reflect.StructField
		for _, name := range []string{"b", "ts", "side", "a", "c_ts"} {
			if s, ok := samples[name]; ok {
				fields = append(fields, reflect.StructField{Name: strings.ToUpper(name), Type: s.typ,
					Tag: reflect.StructTag(fmt.Sprintf("ledger:%q", name+s.options))})
			}
		}
		typ := reflect.StructOf(fields)
		writer, reader := codecsOf(t, typ)
		batch := reflect.MakeSlice(reflect.SliceOf(typ), 0, 8)
		var rows []byte
		for range 8 {
			value := reflect.New(typ)
			for i, f := range fields {
				value.Elem().Field(i).Set(reflect.ValueOf(samples[strings.ToLower(f.Name)].value(rng)))
			}
			var err error
			if rows, err = writer.Encode(t.Context(), rows, Values{value.UnsafePointer(), typ.Size(), 1}); err != nil {
				if refused++; !errors.Is(err, schema.ErrRange) && !errors.Is(err, schema.ErrDecimal) {
					t.Fatalf("seed %d: %+v: %v", seed, value.Elem(), err)
				}
				continue
			}
			batch = reflect.Append(batch, value.Elem())
			for _, s := range samples {
				accepted[fmt.Sprint(s.typ, s.options)]++
			}
		}
		together, err := writer.Encode(t.Context(), nil, Values{batch.UnsafePointer(), typ.Size(), batch.Len()})
		if err != nil || !slices.Equal(together, rows) {
			t.Fatalf("seed %d: %v: a batch is stored otherwise than its single records: %v", seed, typ, err)
		}
		read := reflect.MakeSlice(batch.Type(), batch.Len(), batch.Len())
		err = errors.Join(reader.Load(t.Context(), rows),
			reader.Decode(Values{read.UnsafePointer(), typ.Size(), read.Len()}, &Block{Bytes: rows}))
		if err != nil || !reflect.DeepEqual(read.Interface(), batch.Interface()) {
			t.Fatalf("seed %d: %v:\nappended %+v\nread     %+v, %v", seed, typ, batch, read, err)
		}
	}
	for _, s := range slices.Concat(times, values) {
		if accepted[fmt.Sprint(s.typ, s.options)] == 0 || refused == 0 {
			t.Errorf("no value of %v%s was accepted, or none at all refused", s.typ, s.options)
		}
	}
}

// codecsOf returns two codecs of a type for one new stream, so that the reader has none of the writer's caches.
func codecsOf(t testing.TB, typ reflect.Type) (writer, reader *Codec) {
	t.Helper()
	s, err := OfRecord(typ)
	if err != nil {
		t.Fatal(err)
	}
	version, _ := s.Schema()
	if err := s.Check("s", version, false); err != nil {
		t.Fatal(err)
	}
	stream := memoryStream{version, dictionary.New([16]byte{})}
	return s.Codec(version, stream, false), s.Codec(version, stream, false)
}

// TestFloatsAreStoredAsTheyPrint compares the quick path with the digits of strconv, near its limit too.
func TestFloatsAreStoredAsTheyPrint(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for range longtest.Pick(50_000, 500_000, 20_000_000) {
		scale := uint8(rng.IntN(schema.ScaleMax + 1))
		c := column{Kind: schema.I64, Scale: scale, typ: reflect.TypeFor[float64](),
			decimals: scale, factor: powerOfTen(scale)}
		f, _ := strconv.ParseFloat(schema.FormatDecimal(rng.Int64()>>rng.IntN(oneOf(16, 63)(rng)), scale), 64)
		f = oneOf(f, -f, math.Nextafter(f, 0))(rng)
		want, wantErr := schema.ParseDecimal(strconv.FormatFloat(f, 'f', -1, 64), schema.I64, scale)
		var stored [8]byte
		err := c.putFloat(stored[:], reflect.ValueOf(&f).UnsafePointer())
		if got := schema.I64.Int(stored[:]); (err == nil) != (wantErr == nil) || (err == nil && got != want) {
			t.Fatalf("%v at scale %d is %d, %v; want %d, %v", f, scale, got, err, want, wantErr)
		}
	}
}

// TestAdviceIsValid pastes the suggested tags into random structs that have none.
func TestAdviceIsValid(t *testing.T) {
	others := []sample{sampleOf("", oneOf([]int{})), sampleOf("", oneOf(struct{ n int }{}))}
	all := slices.Concat(timeSamples(), valueSamples(), others)
	names := strings.Fields("Price Qty Symbol Side OrderID ClientID Time Fee Note Created A B C D E F G H I J K L")
	for seed := range longtest.Pick(200, 1000, 10_000) {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		fields := []reflect.StructField{{Name: "Struck", Type: oneOf(timeType, reflect.TypeFor[moment]())(rng)}}
		for _, i := range rng.Perm(len(names))[:rng.IntN(len(names))] {
			fields = append(fields, reflect.StructField{Name: names[i], Type: oneOf(all...)(rng).typ})
		}
		s, _ := lookup(reflect.StructOf(fields))
		tags := map[string]string{}
		for i, x := range s.suggestions() {
			tags[x.path], fields[i].Tag = x.tag, reflect.StructTag(fmt.Sprintf("ledger:%q", x.tag))
		}
		if _, err := OfRecord(reflect.StructOf(fields)); err != nil {
			t.Fatalf("seed %d: as tags: %v", seed, err)
		}
		known.Delete(s.typ)
		if err := errors.Join(Register(s.typ, tags, nil), failure(OfRecord(s.typ))); err != nil {
			t.Fatalf("seed %d: registered: %v", seed, err)
		}
		known.Delete(s.typ)
	}
}

func failure[T any](_ T, err error) error { return err }

func TestFloatsAndWrappedTimesAllocateNothing(t *testing.T) {
	if longtest.RaceDetector {
		t.Skip("tier: the race detector's build allocates more")
	}
	type fill struct {
		Done  moment          `ledger:"ts"`
		Sent  float64         `ledger:"sent_ts,unit=s"`
		Px    float64         `ledger:"px,scale=8"`
		Large float64         `ledger:"large,scale=8"`
		Fee   sql.NullFloat64 `ledger:"fee,scale=8,null=min"`
	}
	codec, _ := codecsOf(t, reflect.TypeFor[fill]())
	fills := []fill{{moment(time.Now()), 1.7e9, 64123.57, 5e10, sql.NullFloat64{Float64: 0.1, Valid: true}}}
	rows, read := make([]byte, 0, codec.width), make([]fill, 1)
	block := &Block{Bytes: rows[:codec.width]}
	if n := testing.AllocsPerRun(500, func() {
		_, err := codec.Encode(t.Context(), rows, ValuesOf(fills))
		if err != nil || codec.Decode(ValuesOf(read), block) != nil || read[0].Large != 5e10 {
			t.Fatal(err, read)
		}
	}); n != 0 {
		t.Errorf("%v allocations for a record", n)
	}
}
