package httpapi

import (
	"errors"
	"maps"
	"net/http"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/proto"

	"example.com/ledger/metrics"
	"example.com/ledger/server"
)

var process = sync.OnceValue(processMetrics)

// metrics answers with the figures of the streams that the caller may read. A scrape takes no writer's lock.
func (c *call) metrics() error {
	collector := metrics.NewCollector()
	collector.AddDirectory(c.h.registry.Root())
	syncs := &dto.MetricFamily{Name: proto.String("ledger_sync_duration_seconds"),
		Help: proto.String("How long syncs of journals took, or on a node those of the Raft log."),
		Type: dto.MetricType_HISTOGRAM.Enum()}
	readOnly := c.h.registry.ReadOnly()
	for name, figures := range c.readableFigures() {
		collector.AddSource(name, servedFigures{figures, readOnly})
		if !readOnly {
			syncs.Metric = append(syncs.Metric, syncMetric(name, figures.SyncTimes()))
		}
	}
	registry := prometheus.NewRegistry()
	now := c.h.registry.Cluster()
	err := errors.Join(registry.Register(collector), registry.Register(clusterMetrics{now}),
		registry.Register(peerMetrics{now}), registry.Register(certificateMetrics(c.h.o.Certificates)),
		registry.Register(c.h.serverMetrics()))
	if err != nil {
		return err
	}
	gather := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := registry.Gather()
		if len(syncs.Metric) > 0 {
			families = append(families, syncs)
		}
		return families, err
	})
	options := promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}
	promhttp.HandlerFor(prometheus.Gatherers{gather, process()}, options).ServeHTTP(c.w, c.r)
	return nil
}

// readableFigures returns those of the streams that the caller may read, by name.
func (c *call) readableFigures() map[string]server.Figures {
	names, all := c.h.registry.Monitored(c.r.Context())
	maps.DeleteFunc(all, func(name string, _ server.Figures) bool { return !c.who.may(server.RoleRead, name) })
	for _, name := range names {
		if !c.who.may(server.RoleRead, name) {
			continue
		}
		s, err := c.h.registry.Acquire(c.r.Context(), name)
		if err != nil {
			continue // it was closed meanwhile
		}
		all[name] = s.Figures()
		s.Release()
	}
	return all
}

// servedFigures are a source for the collector.
type servedFigures struct {
	server.Figures
	readOnly bool
}

// ReadOnly tells the collector that another process writes the stream.
func (f servedFigures) ReadOnly() bool { return f.readOnly }

// syncMetric is the histogram of a stream's syncs.
func syncMetric(name string, t server.SyncTimes) *dto.Metric {
	h := &dto.Histogram{SampleSum: proto.Float64(t.Total.Seconds())}
	n := uint64(0)
	for i, count := range t.Counts {
		if n += count; i < len(t.Counts)-1 {
			h.Bucket = append(h.Bucket, &dto.Bucket{CumulativeCount: proto.Uint64(n),
				UpperBound: proto.Float64(server.SyncBound(i).Seconds())})
		}
	}
	h.SampleCount = proto.Uint64(n)
	return &dto.Metric{Label: []*dto.LabelPair{{Name: proto.String("stream"), Value: proto.String(name)}},
		Histogram: h}
}

// health answers that the server is there, or that it is about to end.
func (c *call) health() error {
	if c.h.ctx.Err() != nil {
		return &statusError{http.StatusServiceUnavailable, "closing", errClosing}
	}
	return c.json(struct {
		Status string `json:"status"`
	}{"ok"})
}

var errClosing = errors.New("the server is shutting down")
