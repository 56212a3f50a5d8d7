package structs

import (
	"math"
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
)

// TestRoundingAgreesWithPrinting compares the multiplication with the digits of strconv, most often near half steps.
func TestRoundingAgreesWithPrinting(t *testing.T) {
	rng, quick, runs := rand.New(rand.NewPCG(2, 2)), 0, longtest.Pick(40_000, 300_000, 20_000_000)
	for range runs {
		scale := uint8(rng.IntN(schema.ScaleMax + 1))
		c := column{decimals: scale, factor: powerOfTen(scale), isPrice: rng.IntN(2) == 0}
		c.Kind, c.typ, c.round = oneOf(schema.I64, schema.I64, schema.U32)(rng), reflect.TypeFor[float64](), true
		c.isNearPrice = c.isPrice
		f := (float64(rng.Int64()>>(8+rng.IntN(56))) + oneOf(0, 0.5, 0.5, rng.Float64())(rng)) / float64(c.factor)
		f = oneOf(f, -f, math.Nextafter(f, 0), math.Nextafter(f, 2*f))(rng)
		steps, isQuick := c.stepsOf(f)
		if !isQuick {
			continue
		}
		quick++
		var printed [wordSize]byte
		err := c.putPrinted(printed[:c.Kind.Size()], f, 64)
		if want := c.Kind.Int(printed[:c.Kind.Size()]); err != nil || steps != want {
			t.Fatalf("%v at scale %d is %d; printed, it is %d, with %v", f, scale, steps, want, err)
		}
	}
	if quick < runs/4 {
		t.Errorf("only %d of %d floats took the short way", quick, runs)
	}
}

// TestPointersAgreeWithTheGeneralWay uses batches that span several shared allocations.
func TestPointersAgreeWithTheGeneralWay(t *testing.T) {
	type quote struct {
		TS   int64
		Size *int64   `ledger:"size,null=-1"`
		Bid  *float64 `ledger:"bid,scale=4,null=min"`
	}
	quick, general := codecsOf(t, reflect.TypeFor[quote]())
	for i := range general.columns {
		general.columns[i].pointsToWord = false
	}
	rng := rand.New(rand.NewPCG(3, 3))
	for range 200 {
		sent := make([]quote, 1+rng.IntN(200))
		for i := range sent {
			bid, _ := strconv.ParseFloat(schema.FormatDecimal(rng.Int64()>>(1+rng.IntN(62)), 4), 64)
			sent[i] = quote{1, oneOf(nil, new(rng.Int64N(2000)-1))(rng), oneOf(nil, &bid)(rng)}
		}
		rows, err := quick.Encode(t.Context(), nil, ValuesOf(sent))
		want, wantErr := general.Encode(t.Context(), nil, ValuesOf(sent))
		if string(rows) != string(want) || (err == nil) != (wantErr == nil) {
			t.Fatalf("the records differ: %v, %v", err, wantErr)
		}
		read := make([]quote, len(rows)/quick.width)
		err = quick.Decode(ValuesOf(read), &Block{Bytes: rows})
		if err != nil || !reflect.DeepEqual(read, sent[:len(read)]) {
			t.Fatalf("%v is read as %v, %v", sent, read, err)
		}
	}
}

// speedFill is the Fill of the README, with its two last types as parameters.
type speedFill[Size, Fee any] struct {
	Done    time.Time `ledger:"ts"`
	OrderID string    `ledger:"order_id,char24"`
	Market  string    `ledger:"symbol,dict"`
	Way     int8      `ledger:"side,buy=1,sell=-1"`
	Cents   int64     `ledger:"price,scale=2"`
	Coins   Size      `ledger:"size,scale=8"`
	Fee     Fee       `ledger:"fee,scale=2,null=min"`
}

// conversions returns functions that encode and decode a batch of fills.
func conversions[Size, Fee any](b *testing.B, size Size, fee Fee, round bool) (encode, decode func()) {
	fills := make([]speedFill[Size, Fee], 1024)
	for i := range fills {
		fills[i] = speedFill[Size, Fee]{time.Now(), "ORDER-" + strconv.Itoa(1e6+i), "BTC-USD", 1, 64123_50, size, fee}
	}
	codec, _ := codecsOf(b, reflect.TypeOf(fills[0]))
	for i := range codec.columns {
		codec.columns[i].round = round
	}
	var rows []byte
	encode = func() {
		var err error
		if rows, err = codec.Encode(b.Context(), rows[:0], ValuesOf(fills)); err != nil {
			b.Fatal(err)
		}
	}
	encode()
	read := make([]speedFill[Size, Fee], len(fills))
	return encode, func() {
		clear(read)
		if err := codec.Decode(ValuesOf(read), &Block{Bytes: rows}); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkTypeRatios alternates each conversion with its baseline. It leaves out the engine, which would only bring
// the ratios nearer to 1.
func BenchmarkTypeRatios(b *testing.B) {
	_, decodeIntegers := conversions(b, int64(1), int64(2), false)
	encodeExact, decodeReadme := conversions(b, 1.5, new(int64(2)), false)
	encodeRounded, _ := conversions(b, 3.3000000000000003, new(int64(2)), true)
	var took [4]time.Duration
	for b.Loop() {
		for i, run := range []func(){decodeIntegers, decodeReadme, encodeExact, encodeRounded} {
			began := time.Now()
			run()
			took[i] += time.Since(began)
		}
	}
	b.ReportMetric(float64(took[1])/float64(took[0]), "decode-readme/integers")
	b.ReportMetric(float64(took[3])/float64(took[2]), "encode-round/exact")
}
