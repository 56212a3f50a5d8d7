package httpapi

import (
	"errors"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/proto"

	"example.com/ledger"
	"example.com/ledger/internal/access"
	"example.com/ledger/metrics"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// consumerSeriesMax bounds the time series of each metric of consumers.
const consumerSeriesMax = 1000

var addSource = metrics.Internal(access.Key{}).Add

// buildInfo shows which servers an upgrade has reached.
var buildInfo = prometheus.NewGaugeFunc(prometheus.GaugeOpts{
	Name:        "ledger_build_info",
	Help:        "Always 1; the label is the server's version.",
	ConstLabels: prometheus.Labels{"version": ledger.Version()},
}, func() float64 { return 1 })

// metrics answers with the figures of the streams that the caller may read and that are open, or have a
// bucket or tamper evidence. A scrape takes no writer's lock.
func (c *call) metrics() error {
	collector := metrics.NewCollector()
	syncs := &dto.MetricFamily{Name: proto.String("ledger_sync_duration_seconds"),
		Help: proto.String("How long syncs of journals took."), Type: dto.MetricType_HISTOGRAM.Enum()}
	names, closed := c.h.registry.Monitored(c.r.Context())
	for name, figures := range closed {
		if c.who.may(server.RoleRead, name) {
			addSource(collector, name, figures)
		}
	}
	for _, name := range names {
		if !c.who.may(server.RoleRead, name) {
			continue
		}
		s, err := c.h.registry.Acquire(c.r.Context(), name)
		if err != nil {
			continue // it was closed meanwhile
		}
		defer s.Release()
		switch v := s.View.(type) {
		case *stream.Stream:
			collector.Add(name, v)
			syncs.Metric = append(syncs.Metric, syncMetric(name, s.SyncTimes()))
		case *stream.Reader:
			addSource(collector, name, nodeFigures{s, c.h.registry.ReadOnly()})
		}
	}
	registry := prometheus.NewRegistry()
	now := c.h.registry.Cluster()
	err := errors.Join(registry.Register(collector), registry.Register(clusterMetrics{now}),
		registry.Register(peerMetrics{now}), registry.Register(buildInfo))
	if err != nil {
		return err
	}
	gather := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := registry.Gather()
		for _, f := range families {
			if len(f.Metric) > consumerSeriesMax && len(f.Metric[0].Label) > 1 && f.GetName() != "ledger_stream_info" {
				f.Metric = f.Metric[:consumerSeriesMax]
			}
		}
		if len(syncs.Metric) > 0 {
			families = append(families, syncs)
		}
		return families, err
	})
	promhttp.HandlerFor(gather, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).
		ServeHTTP(c.w, c.r)
	return nil
}

// nodeFigures are those of a stream that is open for reading, with what a cluster's node adds to them.
type nodeFigures struct {
	*server.Handle
	readOnly bool
}

// ReadOnly tells the collector that another process writes the stream.
func (f nodeFigures) ReadOnly() bool { return f.readOnly }

func (f nodeFigures) Info() stream.Info { return f.Settings() }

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
