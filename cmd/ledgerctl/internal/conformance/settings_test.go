package conformance

import (
	"path/filepath"
	"time"

	"example.com/ledger/partition"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// settings are those that a cluster refuses. Everywhere else they must reach stream.json.
var settings = []operation{
	setting("durability", "--durability sealed", func(i stream.Info) bool { return i.Durability == stream.Sealed }),
	setting("sync-every", "--sync-every 7s", func(i stream.Info) bool { return i.SyncEvery == 7*time.Second }),
	setting("journals", "--journals 5", func(i stream.Info) bool { return i.Journals == 5 }),
	setting("max-lag", "--max-lag 9000", func(i stream.Info) bool { return i.Backlog.Records == 9000 }),
	setting("write-age", "--max-write-age 9h", func(i stream.Info) bool { return i.Retention.MaxWriteAge > 0 }),
	setting("layout", "--layout rows", func(i stream.Info) bool { return i.Layout == segment.Rows }),
	{name: "create-append-time", group: settingGroup, plainOnly: true,
		cli:   func(c *cell) result { return c.command("create $ROOT/timed --append-time " + c.createFlags()) },
		check: stored("timed", func(i stream.Info) bool { return i.AppendTime })},
}

func setting(name, flags string, holds func(stream.Info) bool) operation {
	return operation{name: "alter-" + name, group: settingGroup, plainOnly: true, cli: command("alter $S " + flags),
		check: stored("s", holds)}
}

func stored(name string, holds func(stream.Info) bool) func(*cell, result) {
	return func(c *cell, r result) {
		c.ok(r.err)
		info, err := stream.ReadInfo(partition.Path(filepath.Dir(c.dir()), c.expand(name+"$PART")))
		if c.ok(err); !holds(info) {
			c.Errorf("the stored settings are %+v", info)
		}
		c.holdsModel()
	}
}
