package importer

// compacts reports whether the sender, which may be nil, writes directly to a compacted stream. An import into one
// needs numbered batches: a writer resumes by comparing the stored records, and a pass may have removed them.
func (s *sender) compacts() bool {
	if s == nil || len(s.targets) != 1 {
		return false
	}
	t, ok := s.targets[0].(writerTarget)
	return ok && !t.Stream.Info().Compaction.IsZero()
}
