// Package monitoring tests the shipped dashboard and alerts with a real Prometheus and real servers.
// The faults that need a failing disk, or much data, are in bench/alerts.
package monitoring
