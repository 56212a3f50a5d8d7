package server

import (
	"slices"

	"example.com/ledger/internal/codeguard"
	"example.com/ledger/internal/host"
	"example.com/ledger/schema"
	"example.com/ledger/wire"
)

// watchedFields are those whose integers may be numbers or codes, so that their client wants a report and no refusal.
type watchedFields struct {
	handle uint32
	fields []schema.Member
}

// reportCodes tells the client and the log, once for each field, of stored codes that may have been meant as numbers.
func (o *opened) reportCodes(batches []host.Batch) {
	f := &o.numbers
	f.unreported = slices.DeleteFunc(f.unreported, func(field schema.Member) bool {
		watched := f.watched.Load()
		isWatched := watched != nil && slices.Contains(watched.fields, field)
		isSuspect := f.stated.Load() == nil && !slices.Contains(f.settled, field) && !o.wasTold(field)
		if !isWatched && !isSuspect {
			return true
		}
		hasCode := func(b host.Batch) bool {
			return b.Err == nil && codeguard.CheckNumbers(f.dictionary, field, b.Rows, o.schema.Width()) != nil
		}
		if !slices.ContainsFunc(batches, hasCode) {
			return false
		}
		if isWatched {
			o.conn.out.Put(0, &wire.Numbers{Handle: watched.handle, Fields: field.Name})
		}
		if isSuspect {
			f.settled = append(f.settled, field)
			o.conn.log.Warn("a field has got strings, and a writer's numbers in it are read as their codes",
				"stream", o.name, "field", field.Name)
		}
		return true
	})
}
