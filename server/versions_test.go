package server

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func dialMembers(t *testing.T, ctx context.Context, members []*member) *client.Client {
	t.Helper()
	c, err := client.Dial(ctx, strings.Join([]string{members[0].address, members[1].address, members[2].address}, ","),
		client.Options{Token: testToken, DeadTimeout: patience})
	check(t, err)
	t.Cleanup(func() { check(t, c.Close()) })
	return c
}

func addField(name string, value int64) *schema.Change {
	return &schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: name, Kind: schema.U16}, Default: value}}}
}

func TestSchemaAndSettingsChangeTogether(t *testing.T) {
	ctx := bounded(t)
	registry, err := OpenRegistry(t.TempDir(), RegistryOptions{})
	check(t, err)
	defer func() { check(t, registry.Close()) }()
	who, _ := TokenAccess(testToken).Token(testToken)
	stores := map[string]*store.Store{"server": registry.Store(who),
		"cluster": dialMembers(t, ctx, startMembers(t, ctx)).Store()}
	for place, db := range stores {
		for name, c := range map[string]store.Config{"plain": {}, "set": {Partitions: 2, Key: "sym"}} {
			t.Run(place+"/"+name, func(t *testing.T) { testCombinedChange(t, ctx, db, name, c) })
		}
	}
}

func testCombinedChange(t *testing.T, ctx context.Context, db *store.Store, name string, c store.Config) {
	c.Schema, c.Capacity = shapes.FillSchema(), 64
	check(t, db.Create(ctx, name+"-kept", c))
	c.Compaction = stream.Compaction{Key: "sym,taker"}
	check(t, db.Create(ctx, name, c))
	keep := retention.Policy{KeepRecords: 1000}
	for i, step := range []struct {
		stream             string
		change             stream.Change
		err                error
		capacity, versions int
		policy             retention.Policy
	}{
		{name, stream.Change{Capacity: new(128), Schema: &schema.Change{Retire: []string{"taker"}}},
			stream.ErrOption, 64, 0, retention.Policy{}},
		{name, stream.Change{Capacity: new(-1), Schema: addField("fee", 1)}, stream.ErrOption, 64, 0, retention.Policy{}},
		{name, stream.Change{Capacity: new(128), Retention: &keep, Schema: addField("fee", 1)},
			stream.ErrOption, 64, 0, retention.Policy{}},
		{name, stream.Change{Capacity: new(128), Retention: &keep}, stream.ErrOption, 64, 0, retention.Policy{}},
		{name + "-kept", stream.Change{Capacity: new(128), Retention: &keep, Schema: addField("fee", 1)}, nil, 128, 2, keep},
		{name + "-kept", stream.Change{Capacity: new(256), Schema: addField("fee", 1)}, nil, 256, 2, keep},
	} {
		s, err := db.Open(ctx, step.stream, store.OpenOptions{})
		check(t, err)
		if _, err := s.Alter(ctx, step.change); !errors.Is(err, step.err) {
			t.Fatalf("step %d: got error %v, want %v", i, err, step.err)
		}
		all, err := s.Describe(ctx)
		check(t, errors.Join(err, s.Close()))
		for _, d := range all {
			versions := 0
			if d.Config.History != nil {
				versions = d.Config.History.Len()
			}
			if d.Config.Capacity != step.capacity || versions != step.versions || d.Config.Retention != step.policy {
				t.Fatalf("step %d left %+v", i, d.Config)
			}
		}
	}
}

// Batches are in flight while the schema changes and the leader dies. Then a producer
// repeats its batch from before the change.
func TestRetryAcrossChangeAndFailover(t *testing.T) {
	t.Parallel()
	ctx := bounded(t)
	members := startMembers(t, ctx)
	c := dialMembers(t, ctx, members)
	check(t, c.Store().Create(ctx, "a", store.Config{Schema: shapes.FillSchema(), Capacity: 64}))
	admin, err := c.Store().Open(ctx, "a", store.OpenOptions{})
	check(t, err)
	second, err := admin.Alter(ctx, stream.Change{Schema: addField("x", 7)}) // all versions have one width
	check(t, err)
	writer, err := admin.WithSchema(second.Schema)
	check(t, err)
	numbered := stream.AppendOptions{Producer: stream.ProducerID{1}, Number: 1}
	_, err = writer.AppendWith(ctx, rows(second.Schema, 0, 1), numbered)
	check(t, err)

	s, err := admin.WithSchema(shapes.FillSchema())
	check(t, err)
	producer := openProducer(t, s, stream.ProducerID{}, store.ProducerOptions{})
	const batches = 90
	var pending []*store.Pending
	var third store.Config
	for i := 1; i <= batches; i++ {
		p, err := producer.Send(ctx, rows(s.Schema(), i, 1))
		check(t, err)
		if pending = append(pending, p); i == batches/3 {
			third, err = admin.Alter(ctx, stream.Change{Schema: addField("y", 8)})
			check(t, err)
		} else if i == 2*batches/3 {
			members[max(0, slices.IndexFunc(members, func(m *member) bool { return m.node.Leader().Here }))].stop(t)
		}
	}
	for i, p := range pending {
		if done, err := p.Wait(ctx); err != nil || done[0].First != stream.Seq(i+1) {
			t.Fatalf("batch %d is at %v, %v", i+1, done, err)
		}
	}
	if done, err := writer.AppendWith(ctx, rows(second.Schema, 0, 1), numbered); err != nil || done[0].First != 0 {
		t.Fatalf("the retry gave %v, %v", done, err)
	}
	newest, err := admin.WithSchema(third.Schema)
	check(t, err)
	var all []byte
	for step, err := range newest.Scan(ctx, store.ScanRequest{}) {
		check(t, err)
		all, err = step.AppendRows(all)
		check(t, err)
	}
	sch, count := third.Schema, 0
	for record := range slices.Chunk(all, sch.Width()) {
		if x, y := sch.Int(record, 7), sch.Int(record, 8); count > 0 && x != 7 || y != 8 {
			t.Fatalf("record %d has x = %d and y = %d", count, x, y)
		}
		count++
	}
	if count != batches+1 {
		t.Errorf("%d records, want %d", count, batches+1)
	}
}
