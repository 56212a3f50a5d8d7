package evidencelog

// Extend durably writes bytes of another copy of the log at an offset, where this copy ends. Folder must
// exist, and no one else may write to the log.
func (l Log) Extend(end int64, b []byte) error { return l.write(end, b) }
