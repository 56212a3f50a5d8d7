package tier

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"example.com/ledger/stream"
)

// TableFolder returns the folder, below the stream's ID, of the tables that have the columns of a schema
// version. Engines read a folder as one table, so each version has its own.
func TableFolder(version int) string {
	if version <= 1 {
		return tableFolder
	}
	return tableFolder + "-v" + strconv.Itoa(version)
}

// cutTableFolder splits the key of an object in a TableFolder. version is as in Table.Schema.
func cutTableFolder(key string) (version int, name string, ok bool) {
	folder, name, ok := strings.Cut(key, "/")
	version, _ = strconv.Atoi(strings.TrimPrefix(folder, tableFolder+"-v")) // the comparison catches errors
	return version, name, ok && folder == TableFolder(version)
}

// tableSchema returns the form in which a root records a schema version: it omits version 1.
func tableSchema(version int) int {
	if version <= 1 {
		return 0
	}
	return version
}

// A TableState says which schema version the tables of a stream have.
type TableState struct {
	Version int        // from 1
	Begun   bool       // there are tables, or some are due
	Due     stream.Seq // the tables of an earlier version had the records below
}

// TableState returns the state of the tables by the newest root. It is ErrNone if there is no root.
func (t *Tier) TableState(ctx context.Context) (TableState, error) {
	root, err := t.newestRoot(ctx)
	if err != nil {
		return TableState{}, t.failed("tables", err)
	}
	return TableState{Version: max(1, root.TableSchema), Begun: len(root.Tables) > 0 || root.TablesDue > root.first(),
		Due: stream.Seq(root.TablesDue)}, nil
}

// RestartTables makes version the schema version of the tables, unless they have it or a later one. The
// tables that are listed are given up, and an expiry deletes them after its grace. Errors: ErrNone, ErrFenced.
func (t *Tier) RestartTables(ctx context.Context, version int) error {
	err := t.onNewestRoot(ctx, func(base *manifest) error {
		if tableSchema(version) <= base.TableSchema {
			return nil
		}
		next := base.clone()
		next.Number++
		for _, b := range base.Tables {
			next.Dying = append(next.Dying, doomed{Key: b.Key(), SHA256: b.SHA256, Root: next.Number})
			next.TablesDue = max(next.TablesDue, b.End)
		}
		next.Tables, next.TableSchema, next.Altered = nil, version, true
		return t.commit(ctx, next)
	})
	return t.failed(fmt.Sprintf("tables of schema version %d", version), err)
}
