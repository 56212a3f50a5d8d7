package importer

import "example.com/ledger/internal/dictfile"

// watchGrowth warns once for each field that gets a new string with almost every row. An import stores its
// strings before its records or after all of them, so only it can compare the two in time.
func (im *importer) watchGrowth() {
	records := im.stats.r.Records
	if records%dictfile.GrowthFirst != 0 {
		return
	}
	for _, f := range im.schema.Members() {
		total := im.dict.Len(f.Name)
		added := max(0, total-im.texts[im.dict.OriginalName(f.Name)])
		if !im.growing[f.Name] && dictfile.GrowsWithRecords(f.Name, uint64(added), records) {
			im.growing[f.Name] = true
			im.o.Note("%s; for a new stream, use --map %s=COLUMN:char32 or :uuid:inline",
				dictfile.GrowthWarning(f.Name, uint64(total)), f.Name)
		}
	}
}
