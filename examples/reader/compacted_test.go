package reader

import (
	"testing"

	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestReadsCompactedStream(t *testing.T) {
	longtest.SlowSequential(t)
	dir := compacttest.Create(t)
	base := compacttest.Churn(t, dir, 6000)
	if base.Records <= 1024 {
		t.Fatalf("the base has only one block: %+v", base)
	}
	same(t, dir, int(base.Records))
	fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I64}, Default: 7}
	_, err := stream.Alter(dir, stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}}, stream.OpenOptions{})
	compacttest.Check(t, err)
	same(t, dir, int(base.Records))
	same(t, dir, int(compacttest.Churn(t, dir, 1000).Records))
}
