package dictionary

// Draft returns a copy whose new codes are provisional: Assign does not check them against stored
// records. Do not save it. store.Stream.InternEntries returns the final codes.
func (d *Dictionary) Draft() *Dictionary {
	c := d.Clone()
	c.dir, c.held = "", nil
	return c
}
