package store

// Backend returns the argument of New. It is for the packages of this module.
func (s *Store) Backend() Backend { return s.backend }
