package httpapi

import (
	"crypto/x509"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"example.com/ledger"
)

// processMetrics returns the version, which shows how far an upgrade has come, and the usual metrics of a Go process.
func processMetrics() prometheus.Gatherer {
	buildInfo := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name:        "ledger_build_info",
		Help:        "Always 1; the label is the server's version.",
		ConstLabels: prometheus.Labels{"version": ledger.Version()},
	}, func() float64 { return 1 })
	registry := prometheus.NewRegistry()
	registry.MustRegister(buildInfo, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return registry
}

// certificateMetrics returns the expiry of each certificate of Options.Certificates.
func certificateMetrics(inUse func() map[string][]*x509.Certificate) prometheus.Collector {
	expiry := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "ledger_certificate_expiry_timestamp_seconds",
		Help: "When a certificate that the server has loaded expires.",
	}, []string{"use", "subject", "serial"})
	if inUse == nil {
		return expiry
	}
	for use, certificates := range inUse() {
		for _, c := range certificates {
			expiry.WithLabelValues(use, c.Subject.String(), c.SerialNumber.Text(16)).Set(float64(c.NotAfter.Unix()))
		}
	}
	return expiry
}
