package tier

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

var defaultLogger atomic.Pointer[slog.Logger]

// SetDefaultLogger sets the logger for warnings about buckets where Options.Logger is nil or discards:
// requests that are being retried, and hidden or missing objects that an operation worked around. Each
// warning has an error in the attribute "err". The default, nil, discards them.
func SetDefaultLogger(l *slog.Logger) { defaultLogger.Store(l) }

// warnings logs what a store works around. After the first few of a kind it limits their rate.
type warnings struct {
	log             *slog.Logger
	retries, damage rate.Sometimes
	dictionary      rate.Sometimes
}

func newWarnings(log *slog.Logger) *warnings {
	return &warnings{log: log,
		retries:    rate.Sometimes{First: 1, Interval: 30 * time.Second},
		damage:     rate.Sometimes{First: 20, Interval: 30 * time.Second},
		dictionary: rate.Sometimes{First: 1, Interval: time.Hour}}
}

func (w *warnings) retrying(err error) { w.retries.Do(func() { w.warn("retrying", err) }) }

func (w *warnings) lostDictionary(dir, state string) {
	err := fmt.Errorf("%s is %s; before you append, run ledgerctl repair --from a backup, or from a copy that "+
		"ledgerctl tier restore makes", filepath.Join(dir, metafile.DictionaryFile), state)
	w.dictionary.Do(func() { w.warn("the bucket keeps the strings that it has", err) })
}

func (w *warnings) damaged(err error) {
	what := "damaged archive"
	if disk.Unanswered(err) {
		what = "a request failed"
	}
	w.damage.Do(func() { w.warn(what, err) })
}

func (w *warnings) warn(message string, err error) {
	log := w.log
	if log == nil || log.Handler() == slog.DiscardHandler {
		log = defaultLogger.Load()
	}
	if log != nil {
		log.Warn(message, "err", err)
	}
}
