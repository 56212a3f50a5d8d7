// Package backup copies streams, and keeps the books of a backup's directory. It reads streams only through [Engine],
// and so lies below package stream. docs/spec/format.md describes the files.
//
//   - run.go has the entries, and copy.go the order of the steps. Each other kind of file has its copy_*.go.
//   - contents.go, listing.go and removals.go record which streams a backup has.
//   - owner.go, older.go and copy_history.go keep one stream's history from replacing another.
//   - prune.go applies retention to a copy.
//   - writable.go, mounted.go, nested.go and conflicts.go refuse what would harm a backup.
//
// # Invariants
//
//   - A backup destroys no record that only the copy has. It is refused until the stream adopts the copy, and then
//     keeps the old history in another folder.
//   - A segment gets its name in the copy only after it was read back and checked.
//   - Dictionaries, schema versions and producers' numbers are written before the records that need them. Consumers and
//     the progress of imports are written after the records, so they are never ahead.
//   - Damage to one file does not stop the copying of the others. It is reported at the end.
package backup
