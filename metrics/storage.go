package metrics

import (
	"path/filepath"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// An embedded writer has these under the same names as a server, so that one alert covers both.
var (
	freeBytes = prometheus.NewDesc("ledger_server_free_bytes",
		"Free bytes on the disk of the streams, or on the fullest of their disks.", nil, nil)
	backupTime = prometheus.NewDesc("ledger_server_backup_timestamp_seconds",
		"When the last successful backup of the stream from this directory ended.", []string{"stream"}, nil)
)

// AddDirectory shows the free space of a directory of streams, even while it has none. If the directory is that of a
// cluster's node, the node's backups count for its streams.
func (c *Collector) AddDirectory(dir string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.roots = append(c.roots, dir)
}

// collectStorage sends the free space of some directories and streams, and what backups have noted there. A backup may
// be another process, so each scrape reads its files.
func collectStorage(ch chan<- prometheus.Metric, roots []string, streams map[string]stream.Info) {
	dirs := slices.Clone(roots)
	for name, info := range streams {
		if info.Dir == "" { // the stream is unreadable, which has its own alert
			continue
		}
		dirs = append(dirs, info.Dir)
		last := backuplog.Last(filepath.Join(info.Dir, metafile.Consumers))
		for _, root := range roots {
			ofNode := backuplog.Last(filepath.Join(root, metafile.NodeDir))
			if ofNode.After(last) && ofNode.After(info.CreatedAt) {
				last = ofNode
			}
		}
		if !last.IsZero() {
			ch <- prometheus.MustNewConstMetric(backupTime, prometheus.GaugeValue, float64(last.Unix()), name)
		}
	}
	var free []int64
	for _, dir := range dirs {
		if n, err := disk.OS().Free(dir); err == nil {
			free = append(free, n)
		}
	}
	if free != nil {
		ch <- prometheus.MustNewConstMetric(freeBytes, prometheus.GaugeValue, float64(slices.Min(free)))
	}
}
