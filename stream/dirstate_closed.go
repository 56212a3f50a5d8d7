package stream

// After a clean Close, a writer need not read most of the WAL files. The note in the cursors page proves that all
// sealed files were synced, and that nothing was appended since: a writer removes the note from the disk, or else the
// closing mark, before its first append. So the scan skips the journals of sealed files, and the unwritten part of the
// newest.
//
// The note may still be wrong, as in a file that was rolled back, and a file may have been damaged since. So such a
// scan counts only if it finds the stream exactly as Close leaves it. Otherwise scanDir reads everything.

// mayTrustClose reports whether the scan may take those shortcuts. A replica does not sync its cursors page.
// Where producers have appended, the older journals may have numbers that a damaged or older file of producers lacks.
func (d *dirState) mayTrustClose() bool {
	return d.sessionClosed && d.info.Durability != Replicated && !d.info.Numbered
}

// isAsClosed reports whether the plan ends at the closing mark that the note belongs to, and has nothing to repair.
func (d *dirState) isAsClosed() bool {
	p := d.plan
	return p.Closed && p.Next == d.cursor.Durable && len(d.bad) == 0 && !d.needsSkipped()
}
