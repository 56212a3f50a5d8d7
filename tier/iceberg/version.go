package iceberg

import (
	"context"
	"fmt"
	"strconv"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/stream"
)

// versionProperty of a snapshot is the version of the stream's schema that its files have. Version 1 omits it.
const versionProperty = "ledger.schema"

// withVersion adds the mirror's schema version to the properties of a snapshot.
func (m *mirror) withVersion(p iceberg.Properties) iceberg.Properties {
	if m.version > 1 {
		p[versionProperty] = strconv.Itoa(m.version)
	}
	return p
}

// replacesFiles reports whether the table has files of an earlier schema version than the sources. One commit then
// replaces its columns and all its files, so no engine reads a file without one of the table's columns. Until
// the new files have all of the table's records, the error is stream.ErrBusy.
func (m *mirror) replacesFiles(ctx context.Context, base *table.Table, sources []source) (bool, error) {
	version := max(1, m.version)
	for _, s := range sources {
		state, err := s.tier.TableState(ctx) // after the list, so the list is not of a later version
		if err != nil {
			return false, err
		}
		_, end := s.bounds()
		if state.Begun && state.Version != version || end < uint64(state.Due) ||
			len(s.list) > 0 && max(1, s.list[0].Schema) != version {
			return false, fmt.Errorf("%w: the files of a new schema version are not all written; the table stays "+
				"as it is until a later run", stream.ErrBusy)
		}
	}
	last, _ := history(base, sources[0])
	return m.version > 1 && last[versionProperty] != strconv.Itoa(m.version), nil
}
