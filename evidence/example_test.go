package evidence_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"example.com/ledger/evidence"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

// A venue signs its fills, and a client checks one of them with nothing but a proof and the public key.
func Example() {
	ctx, dir := context.Background(), must(os.MkdirTemp("", "fills"))
	defer os.RemoveAll(dir)
	private, public, _ := evidence.GenerateKey("venue")
	options := evidence.Options{Keys: []evidence.Key{must(evidence.ParseKey([]byte(private)))}}

	fills := must(schema.New(schema.Nanosecond, schema.Field{Name: "qty", Kind: schema.I64}))
	s := must(stream.Create(dir, stream.Options{Schema: fills, Evidence: evidence.Serve(options)}))
	defer s.Close()
	must(evidence.Enable(ctx, s, options)) // once in the life of the stream

	type fill struct {
		Seq     uint64
		TS, Qty int64
	}
	if _, _, err := must(stream.Bind[fill](s)).Append([]fill{{Qty: 100}, {Qty: 250}}); err != nil {
		log.Fatal(err)
	}
	checkpoint := must(evidence.Of(s).Checkpoint(ctx))
	file := must(evidence.Of(s).Prove(ctx, 1, checkpoint)).Encode()

	result := must(must(evidence.ParseProof(file)).Check(evidence.PublicKeys{public}))
	fmt.Println(result.Signers, result.Record.Seq, result.Record.Schema.Int(result.Record.Row, 0))
	// Output: [venue] 1 250
}
