package metrics

import (
	"encoding/json"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/ledger/stream"
)

const (
	counter = prometheus.CounterValue
	gauge   = prometheus.GaugeValue
)

// figures are what a stream's metrics are made of.
type figures struct {
	stream.Stats
	perSecond float64 // of its unit of time
	tier      string  // the settings, as in stream.Info
}

// A metric is one figure of each stream.
type metric struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(figures) float64
}

func ofStream(name string, kind prometheus.ValueType, help string, value func(figures) float64) metric {
	return metric{prometheus.NewDesc("ledger_"+name, help, []string{"stream"}, nil), kind, value}
}

// both are what a writer and a reader know.
var both = []metric{
	ofStream("records", gauge, "Records on the local disk.",
		func(f figures) float64 { return float64(f.Records) }),
	ofStream("segments", gauge, "Segments: sealed, being sealed, and active.",
		func(f figures) float64 { return float64(f.Segments) }),
	ofStream("size_bytes", gauge, "Bytes of the sealed files, and of the rows in memory.",
		func(f figures) float64 { return float64(f.Bytes) }),
	ofStream("first_sequence", gauge, "Sequence number of the oldest local record.",
		func(f figures) float64 { return float64(f.FirstSeq) }),
	ofStream("next_sequence", gauge, "Sequence number of the next record.",
		func(f figures) float64 { return float64(f.NextSeq) }),
	ofStream("durable_sequence", gauge, "Records below this sequence number are durable.",
		func(f figures) float64 { return float64(f.DurableSeq) }),
	ofStream("durable_lag_records", gauge,
		"Records that were appended but are not durable yet.",
		func(f figures) float64 { return float64(f.NextSeq - min(f.NextSeq, f.DurableSeq)) }),
	ofStream("durable_lag_seconds", gauge,
		"Time span of the records that are not durable yet, by their ts.",
		func(f figures) float64 { return float64(f.DurableLag) / f.perSecond }),
	ofStream("oldest_timestamp_seconds", gauge,
		"Smallest ts of the local records; 0 if there are none.",
		func(f figures) float64 { return float64(f.MinTime) / f.perSecond }),
	ofStream("newest_timestamp_seconds", gauge,
		"Largest ts of the local records; 0 if there are none.",
		func(f figures) float64 { return float64(f.MaxTime) / f.perSecond }),
	ofStream("open_snapshots", gauge, "Snapshots of this process that are open.",
		func(f figures) float64 { return float64(f.Snapshots) }),
	ofStream("dropped_records_total", counter,
		"Records dropped since the stream was created.",
		func(f figures) float64 { return float64(f.Dropped) }),
}

// written are what a writer knows of its own work, since it opened the stream.
var written = []metric{
	ofStream("appends_total", counter, "Batches appended.",
		func(f figures) float64 { return float64(f.Appends) }),
	ofStream("appended_records_total", counter, "Records appended.",
		func(f figures) float64 { return float64(f.Appended) }),
	ofStream("append_waits_total", counter, "Appends that waited for a segment to be sealed.",
		func(f figures) float64 { return float64(f.Waits) }),
	ofStream("append_consumer_waits_total", counter, "Appends that waited for a consumer.",
		func(f figures) float64 { return float64(f.ConsumerWaits) }),
	ofStream("unread_dropped_records_total", counter,
		"Records that retention dropped before a named consumer had read them.",
		func(f figures) float64 { return float64(f.Unread) }),
	ofStream("syncs_total", counter, "Syncs of journals, and on a node of the Raft log.",
		func(f figures) float64 { return float64(f.Syncs) }),
	ofStream("file_syncs_total", counter, "Syncs of all files, including journals.",
		func(f figures) float64 { return float64(f.FileSyncs) }),
	ofStream("directory_syncs_total", counter, "Syncs of directories.",
		func(f figures) float64 { return float64(f.DirSyncs) }),
	ofStream("rolls_total", counter, "Segments started.",
		func(f figures) float64 { return float64(f.Rolls) }),
	ofStream("seals_total", counter, "Segments sealed.",
		func(f figures) float64 { return float64(f.Seals) }),
	ofStream("state_failures_total", counter, "Failed attempts to carry positions and orders past retention.",
		func(f figures) float64 { return float64(f.StateErrors) }),
	ofStream("seal_failures_total", counter, "Failed attempts to seal a segment.",
		func(f figures) float64 { return float64(f.SealErrors) }),
	ofStream("seal_backlog_segments", gauge,
		"Segments waiting to be sealed. Appends stall when no journal is free.",
		func(f figures) float64 { return float64(f.Sealing) }),
	ofStream("unique_window_records", gauge,
		"Sealed records on disk inside the window of Unique. Beyond a producer's table, each batch costs a lookup.",
		func(f figures) float64 { return float64(f.UniqueWindow) }),
	ofStream("poisoned", gauge,
		"1 after a failed write or sync: nothing is appended until the stream is opened again.",
		func(f figures) float64 { return number(f.Poisoned) }),
}

// tiered are the figures of a stream's bucket.
var tiered = []metric{
	ofStream("tier_end_sequence", gauge, "The bucket has the sealed records below this sequence number.",
		func(f figures) float64 { return float64(f.Tier.EndSeq) }),
	ofStream("tier_recovery_sequence", gauge,
		"The recovery point: a restore returns the records below this sequence number.",
		func(f figures) float64 { return float64(max(f.Tier.EndSeq, f.Tier.SafeSeq)) }),
	ofStream("tier_recovery_age_seconds", gauge,
		"How long ago the bucket last had all records; 0 without tail uploads.",
		func(f figures) float64 {
			if f.Tier.SafeAt.IsZero() {
				return 0
			}
			return time.Since(f.Tier.SafeAt).Seconds()
		}),
	ofStream("tier_tail_interval_seconds", gauge, "Interval of tail uploads; 0 if they are off.",
		func(f figures) float64 {
			var settings struct {
				Seconds float64 `json:"tail_seconds"`
			}
			_ = json.Unmarshal([]byte(f.tier), &settings) // invalid settings show as failures
			return settings.Seconds
		}),
	ofStream("tier_cache_bytes", gauge, "Size of the local cache of columns from the bucket.",
		func(f figures) float64 { return float64(f.Tier.CacheBytes) }),
	ofStream("tier_cache_misses_total", counter, "Ranges fetched from the bucket after a cache miss.",
		func(f figures) float64 { return float64(f.Tier.Misses) }),
	ofStream("tier_lag_records", gauge, "Records not yet in the bucket, including unsealed ones.",
		func(f figures) float64 { return float64(f.NextSeq - min(f.NextSeq, f.Tier.EndSeq)) }),
	ofStream("tier_lag_seconds", gauge,
		"Age of the oldest sealed segment that is not known to be in the bucket; 0 if there is none.",
		func(f figures) float64 {
			if f.Tier.Waiting.IsZero() {
				return 0
			}
			return time.Since(f.Tier.Waiting).Seconds()
		}),
	ofStream("tier_uploaded_bytes_total", counter, "Bytes of segments that were uploaded.",
		func(f figures) float64 { return float64(f.Tier.Uploaded) }),
	ofStream("tier_failures_total", counter, "Uploads, drops and expiries that failed and were retried.",
		func(f figures) float64 { return float64(f.Tier.Failures) }),
	ofStream("tier_expired_records_total", counter, "Records that expired in the bucket.",
		func(f figures) float64 { return float64(f.Tier.Expired) }),
	ofStream("tier_reinstated_records_total", counter, "Expired records that came back, because the setting keeps them.",
		func(f figures) float64 { return float64(f.Tier.Reinstated) }),
	ofStream("tier_expiry_held", gauge, "1 if something holds back the expiry in the bucket; the log says what.",
		func(f figures) float64 { return number(f.Tier.ExpiryHeld != "") }),
	ofStream("tier_fenced", gauge, "1 if another copy of the stream owns the bucket: nothing is uploaded or dropped.",
		func(f figures) float64 { return number(f.Tier.Fenced) }),
	ofStream("tier_forked", gauge, "1 if the bucket has a conflicting history: nothing is uploaded or dropped.",
		func(f figures) float64 { return number(f.Tier.Forked) }),
}

// asked is the histogram of a bucket's requests.
var asked = prometheus.NewDesc("ledger_tier_request_duration_seconds",
	"Duration of bucket requests, by operation and result.", []string{"stream", "op", "code"}, nil)

// requests makes the histogram of requests that ended alike.
func requests(name string, r stream.TierRequests) prometheus.Metric {
	within := make(map[float64]uint64)
	for i, most := range stream.TierRequestTimes {
		within[most.Seconds()] = r.Within[i]
	}
	return prometheus.MustNewConstHistogram(asked, r.Count, r.Time.Seconds(), within, name, r.Op, r.Code)
}

// consumerFigures are what a consumer's metrics are made of.
type consumerFigures struct {
	stream.ConsumerInfo
	perSecond float64 // of the stream's unit of time
}

// A consumerMetric is one figure of each consumer.
type consumerMetric struct {
	desc  *prometheus.Desc
	value func(consumerFigures) float64
}

func ofConsumer(name, help string, value func(consumerFigures) float64) consumerMetric {
	return consumerMetric{prometheus.NewDesc("ledger_consumer_"+name, help,
		[]string{"stream", "consumer"}, nil), value}
}

var consumed = []consumerMetric{
	ofConsumer("lag_records", "Records published that the consumer has not committed.",
		func(c consumerFigures) float64 { return float64(c.Lag) }),
	ofConsumer("lag_seconds",
		"Time span of the records that the consumer has not committed, by their ts.",
		func(c consumerFigures) float64 { return float64(c.LagTime) / c.perSecond }),
	ofConsumer("next_sequence", "Sequence number that the consumer reads next.",
		func(c consumerFigures) float64 { return float64(c.Position.Seq) }),
	ofConsumer("hold_records", "Records that retention keeps for the consumer at most; 0 if none.",
		func(c consumerFigures) float64 { return float64(c.Hold) }),
	ofConsumer("commit_timestamp_seconds", "When the consumer last committed.",
		func(c consumerFigures) float64 { return float64(c.At.UnixMilli()) / 1e3 }),
}

var (
	up = prometheus.NewDesc("ledger_up", "1 if the stream's figures could be read.", []string{"stream"}, nil)

	about = prometheus.NewDesc("ledger_stream_info", "Always 1; the labels describe the stream.",
		[]string{"stream", "durability", "layout"}, nil)

	identity = prometheus.NewDesc("ledger_stream_id_info", "Always 1; replicas of a stream have the same id.",
		[]string{"stream", "id"}, nil)

	leaked = prometheus.NewDesc("ledger_leaked_snapshots_total",
		"Snapshots that were garbage-collected without being closed.", nil, nil)

	goroutines = prometheus.NewDesc("ledger_goroutines", "Goroutines of the process.", nil, nil)
)
