package evidence

import (
	"fmt"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/stream"
)

func TestReadFaultsAreNotTampering(t *testing.T) {
	longtest.SlowSequential(t)
	r := newRig(t, stream.Options{Capacity: 256})
	r.learn(3)
	r.enable()
	r.append(600)
	signed := r.checkpoint()
	r.append(10)
	check(r.s.Close())

	t.Run("verify", func(t *testing.T) {
		volumetest.EachReadFault(t, r.disk, func(fsys disk.FS) error {
			report, err := verifyOn(fsys, signed)
			if err == nil && report.Verified < 600 {
				return fmt.Errorf("%d records are verified, without an error", report.Verified)
			}
			return err
		})
	})
	t.Run("prove", func(t *testing.T) {
		longtest.SlowSequential(t)
		volumetest.EachReadFault(t, r.disk, func(fsys disk.FS) error {
			return reading(fsys, Options{}, func(l *Log) error {
				proof, err := l.Prove(t.Context(), 300, signed)
				if err == nil {
					_, err = proof.Check(trusted)
				}
				return err
			})
		})
	})
	t.Run("sign", func(t *testing.T) {
		longtest.SlowSequential(t)
		volumetest.EachReadFault(t, r.disk, func(fsys disk.FS) error {
			return reading(fsys, Options{Keys: []Key{venue}}, func(l *Log) error {
				_, err := l.Checkpoint(t.Context())
				return err
			})
		})
	})
}
