package cluster

import (
	"os"
	"path/filepath"
	"testing"
)

// Other tests use small log files, because a node fills each with zeros.
func TestLogFilesOfDefaultSize(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) { o.logBytes = 0 })
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.append("orders", 1, records(0, 100))
	b.stop(0)

	files, err := os.ReadDir(filepath.Join(b.dirs[0], nodeDir, logDir))
	b.ok(err)
	var largest int64
	for _, file := range files {
		info, err := file.Info()
		b.ok(err)
		largest = max(largest, info.Size())
	}
	b.equal(largest, int64(64<<20))

	b.start(0)
	b.check("orders", 100)
}
