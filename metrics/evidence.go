package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var signerUp = prometheus.NewDesc("ledger_evidence_signer",
	"1 if this process signs the stream; 0 if it has tamper evidence, but this process has no key.",
	[]string{"stream"}, nil)

// signed are the figures of a process that signs a stream.
var signed = []metric{
	ofStream("evidence_unsigned_records", gauge, "Records that no checkpoint covers.",
		func(f figures) float64 { return float64(f.NextSeq - min(f.NextSeq, f.Evidence.SignedSeq)) }),
	ofStream("evidence_unanchored_records", gauge, "Records that no anchored checkpoint covers.",
		func(f figures) float64 { return float64(f.NextSeq - min(f.NextSeq, f.Evidence.AnchoredSeq)) }),
	ofStream("evidence_signed_timestamp_seconds", gauge, "When the newest checkpoint was signed.",
		func(f figures) float64 { return unixSeconds(f.Evidence.SignedAt) }),
	ofStream("evidence_anchored_timestamp_seconds", gauge, "When a checkpoint was last anchored; 0 if never.",
		func(f figures) float64 { return unixSeconds(f.Evidence.AnchoredAt) }),
	ofStream("evidence_anchors", gauge, "Anchors that this process gives checkpoints to.",
		func(f figures) float64 { return float64(f.Evidence.Anchors) }),
	ofStream("evidence_failures_total", counter, "Failed attempts to sign or anchor a checkpoint.",
		func(f figures) float64 { return float64(f.Evidence.Failures) }),
	ofStream("evidence_tampered", gauge, "1 if the stream contradicts a checkpoint, so that nothing is signed.",
		func(f figures) float64 { return number(f.Evidence.Tampered) }),
}

func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMilli()) / 1e3
}

// collectEvidence sends the metrics of a stream with tamper evidence.
func collectEvidence(ch chan<- prometheus.Metric, name string, f figures) {
	ch <- prometheus.MustNewConstMetric(signerUp, gauge, number(f.Evidence != nil), name)
	if f.Evidence == nil {
		return
	}
	for _, m := range signed {
		ch <- prometheus.MustNewConstMetric(m.desc, m.kind, m.value(f), name)
	}
}
