//go:build unix

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// frozenExpired has the streams signed and unsigned, in segments of 100 records. Their bucket is compressed, and ends
// at 600. The first two segments have expired there, but their objects remain.
//
// The stream signed expired by its setting of keepDays, and has the records from 400 on its disk. The stream unsigned
// was told to expire, and has all records on its disk.
const frozenExpired = "c68f28e3-expired"

const (
	expiredEnd = 200
	// keepDays keeps the records of fillAt until 2078, and has expired those of 1970 since 2024.
	keepDays = " --keep-days 20000"
)

// glob returns the paths that match a pattern below the working directory.
func (p program) glob(pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(p.dir, pattern))
	check(p.t, err)
	return paths
}

func (p program) remove(name string) {
	check(p.t, os.RemoveAll(filepath.Join(p.dir, name)))
}

// expectFailure requires a command to fail with a text in its output.
func (p program) expectFailure(line, text string) {
	p.t.Helper()
	out, err := p.command(line).CombinedOutput()
	if err == nil || !strings.Contains(string(out), text) {
		p.t.Errorf("%s: %v, want an error with %q\n%.500s", line, err, text, out)
	}
}

func (p program) expectOrderIDs(dir string, from, to int) {
	p.t.Helper()
	want := lines("seq,sym,client_order_id", from, to,
		func(i int) string { return fmt.Sprintf("%d,SYM%d,ORDER-%d", i, fillAt(i).Sym, i) })
	p.expect(fmt.Sprintf("dump %s --from %d --to %d --columns seq,sym,client_order_id", dir, from, to), want)
}

func TestFrozenCompressedBucket(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenExpired)
	plain, compressed := p.glob("bucket/*/segments/*.seg"), p.glob("bucket/*/segments/*.segz")
	if len(plain) != 2 || len(compressed) != 10 {
		t.Fatalf("the bucket has %d plain and %d compressed segments, want 2 and 10", len(plain), len(compressed))
	}
	p.run("tier set signed file://$PWD/bucket --compress" + keepDays + signWithVenue) // the stored URL is absolute
	p.expectTable("tier status signed", "first_seq,end_seq,segments\n200,600,4\n")
	p.expectRecords("signed", expiredEnd, stored)
	p.expectOrderIDs("signed", expiredEnd, stored)
	// The checkpoint covers the expired records, so only the signed expiry explains their absence.
	p.expectReport("signed", "early", 0, `"verified": "500"`)

	p.run("tier restore file://$PWD/bucket restored --stream unsigned")
	p.expectRecords("restored", expiredEnd, 600)
	p.expectOrderIDs("unsigned", 0, stored)
}

func TestFrozenCompressedBucketContinues(t *testing.T) {
	longtest.SlowSequential(t)
	for name, key := range map[string]string{"signed": signWithVenue, "unsigned": ""} {
		t.Run(name, func(t *testing.T) {
			p := unpack(t, frozenExpired)
			p.run("tier set " + name + " file://$PWD/bucket --compress" + keepDays + key)
			p.appendRecords(name+" --defaults"+key, stored, extended)
			p.run("tier upload " + name)
			p.expectTable("tier status "+name, "first_seq,end_seq,segments\n200,1000,8\n")

			// The day of grace goes by the times of the bucket's files.
			past := time.Now().Add(-48 * time.Hour)
			for _, path := range p.glob("bucket/*/*/*") {
				check(t, os.Chtimes(path, past, past))
			}
			p.run("tier expire " + name + " --yes" + key)
			p.expectTable("tier status "+name, "first_seq,segments\n200,8\n")
			if got := len(p.glob("bucket/*/segments/*")); got != 8+6 { // the other stream's objects stay
				t.Errorf("the bucket has %d segments, want 14", got)
			}
			p.run("tier verify --deep " + name)
			p.run("tier restore file://$PWD/bucket restored --stream " + name)
			p.expectRecords("restored", expiredEnd, extended)
			if key != "" {
				p.expectReport("restored", "early", 0, `"verified": "800"`)
				p.expectReport(name, "signed", 0, `"verified": "800"`)
			}
		})
	}
}

func TestFrozenThinRestore(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenExpired)
	p.run("tier restore file://$PWD/bucket thin --stream signed --thin")
	p.expectTable("stat thin", "records,tiered_records\n400,200\n")
	p.expectRecords("thin", expiredEnd, 600)
}

// Nothing is at the stored URL, so whatever is known of the tiered records comes from the frozen files. Each query
// fails once its file is removed.
func TestFrozenBucketCatalogue(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenExpired)
	p.expectTable("stat signed --raw-values", "records,tiered_records,min_ts,indexed_records\n"+
		fmt.Sprintf("500,200,%d,500\n", fillAt(expiredEnd).Time))

	const byID = `dump signed --columns seq --where client_order_id=="ORDER-457"` // within the bounds of all segments
	p.expect(byID, "seq\n457\n")
	p.remove("signed/index")
	p.expectFailure(byID, "bucket")

	// That release did not store the times of expired records, so they may lie in any range.
	const byTime = "dump signed --columns seq --since 1700000690s --partial"
	const byPrice = "dump signed --columns seq --where px>200"
	p.expect(byTime, lines("seq", 690, stored, strconv.Itoa))
	p.expect(byPrice, "seq\n")
	p.remove("signed/tier/00000000000000000200.group")
	p.expectFailure(byPrice, "bucket")
	p.remove("signed/tier/catalogue")
	p.expectFailure(byTime, "bucket")
}

// The release did not record why records expired, so they come back only when the setting is raised.
func TestFrozenExpiryIsTakenBack(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenExpired)
	p.run("tier set unsigned file://$PWD/bucket --compress")
	p.run("tier upload unsigned")
	p.expectTable("tier status unsigned", "first_seq\n200\n")

	p.run("tier set signed file://$PWD/bucket --compress --keep-days 999999" + signWithVenue)
	p.expectTable("tier status signed", "first_seq,segments\n0,7\n")
	p.expectOrderIDs("signed", 0, stored) // the records that are back have times in 1970, unlike those of fillAt
	p.expectReport("signed", "early", 0, `"verified": "700"`)
}
