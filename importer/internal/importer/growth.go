package importer

import (
	"strings"

	"example.com/ledger/internal/format/dictfile"
)

// growthInterval is the number of records between two calls of watchGrowth.
const growthInterval = dictfile.GrowthFirst

// watchGrowth warns once for each field that gets a new string with almost every row. An import stores its
// strings before its records or after all of them, so only it can compare the two in time.
func (im *importer) watchGrowth() {
	records := im.stats.r.Records
	for _, f := range im.schema.Members() {
		added := max(0, im.dict.Len(f.Name)-im.texts[im.dict.OriginalName(f.Name)])
		im.warnOfGrowth(f.Name, uint64(added), records)
	}
}

// reviewGrowth is for a series of imports into a directory, each too small for watchGrowth. It examines the
// whole stream whenever a field's strings have doubled, as Stream.Intern does for the other destinations.
func (im *importer) reviewGrowth() {
	for _, f := range im.schema.Members() {
		milestone := dictfile.GrowthFirst
		for milestone <= im.texts[im.dict.OriginalName(f.Name)] {
			milestone *= 2
		}
		if total := im.dict.Len(f.Name); total >= milestone {
			im.warnOfGrowth(f.Name, uint64(total), uint64(im.end)+im.stats.r.Records)
		}
		im.warnOfLookalike(f.Name)
	}
}

// warnOfLookalike warns of the first new string of a field that may have become a second name by accident.
func (im *importer) warnOfLookalike(field string) {
	for code := im.texts[im.dict.OriginalName(field)] + 1; code <= im.dict.Len(field); code++ {
		text, _ := im.dict.Text(field, uint64(code))
		if warning := dictfile.LookalikeWarning(field, text); warning != "" {
			im.o.Note("%s", warning)
			return
		}
	}
}

// warnOfGrowth warns, once per field, if so many strings in so many records suggest unique IDs.
func (im *importer) warnOfGrowth(field string, strings, records uint64) {
	if im.growing[field] || !dictfile.GrowsWithRecords(field, strings, records) {
		return
	}
	im.growing[field] = true
	im.o.Note("%s; for a new stream, use --map %s=COLUMN:char40 or :uuid:inline",
		dictfile.GrowthWarning(field, uint64(im.dict.Len(field))), field)
}

// warnOfOtherCase warns of the first new string of each field that differs from another only in letter case.
// It compares only the first strings: accounts and symbols are few, and a field with many holds IDs.
func (im *importer) warnOfOtherCase() {
	const comparedMax = 10_000
	for _, f := range im.schema.Members() {
		known, total := im.texts[im.dict.OriginalName(f.Name)], min(im.dict.Len(f.Name), comparedMax)
		seen := map[string]string{}
		for code := 1; code <= total && known < total; code++ {
			text, _ := im.dict.Text(f.Name, uint64(code))
			folded := strings.ToLower(text)
			if other := seen[folded]; other != "" && code > known {
				im.o.Note("the new %s %.80q differs from %.80q only in letter case, and counts as another one",
					f.Name, text, other)
				break
			}
			seen[folded] = text
		}
	}
}
