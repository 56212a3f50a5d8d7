//go:build unix

package clients

import (
	"os"
	"path/filepath"

	"example.com/ledger/store"
)

// A procedure is something that the manual tells an operator to do, or to sit out.
type procedure struct {
	name    string
	subject string       // a drill has at most one procedure of each
	prepare func(*drill) // before the streams are created; may be nil
	run     func(*drill)
}

var procedures = []procedure{
	{"restore", "backup", nil, func(d *drill) { d.restoreBackup(false) }},
	{"restore-and-copy", "copy", nil, func(d *drill) { d.restoreBackup(true) }},
	{"restore-from-bucket", "bucket", nil, (*drill).restoreBucket},
	{"migrate-segments", "segments", nil, func(d *drill) { d.migrate("--capacity 128 --layout packed") }},
	{"migrate-fields", "schema", nil, func(d *drill) {
		d.migrate("--change sym:u32 --rename sym=symbol --add reference_at_the_venue:uuid")
		d.schemaText, d.symField = laterSchema, "symbol"
	}},
	{"migrate-drop", "schema", nil, func(d *drill) { d.migrate("--drop px") }},
	{"migrate-unit", "schema", nil, func(d *drill) { d.migrate("--unit us") }},
	{"migrate-partitions", "layout", nil, func(d *drill) {
		d.migrate("--partitions 2 --key n")
		d.partitions = 2
	}},
	{"alter-add", "schema", nil, func(d *drill) { d.online("alter", "--add levy:i64:2=0.05") }},
	{"alter-change", "schema", nil, func(d *drill) { d.online("alter", "--change sym:u64") }},
	{"alter-drop", "schema", nil, func(d *drill) { d.online("alter", "--drop px") }},
	{"alter-rename", "schema", nil, func(d *drill) {
		d.online("alter", "--rename sym=symbol")
		d.symField = "symbol"
	}},
	{"alter-settings", "settings", nil, (*drill).alterSettings},
	{"grow", "layout", func(d *drill) { d.createFlags, d.partitions = "--partitions 2 --key n", 2 }, func(d *drill) {
		d.online("alter", "--partitions 3")
		d.partitions = 3
	}},
	{"first-string", "strings", func(d *drill) { d.hasStrings = false }, (*drill).firstString},
	{"retention", "bucket", nil, (*drill).retain},
	{"compaction", "layout", func(d *drill) { d.createFlags = "--compact-by sym" }, (*drill).compact},
	{"unreachable-bucket", "bucket", nil, (*drill).loseBucket},
	{"outage", "outage", (*drill).beImpatient, (*drill).outage},
	{"new-token", "token", nil, (*drill).revokeToken},
	{"new-certificates", "certificates", (*drill).useTLS, (*drill).renewCertificates},
	{"new-addresses", "addresses", (*drill).beImpatient, (*drill).moveAll},
	{"upgrade", "release", func(d *drill) { d.firstProgram = *drillRelease }, (*drill).upgrade},
}

// nodeProcedures need a cluster. For a standalone server they are "restore" and "new-addresses".
var nodeProcedures = []procedure{
	{"lost-disk", "disk", nil, (*drill).loseDisk},
	{"moved-leader", "addresses", nil, (*drill).moveLeader},
}

func (d *drill) alterSettings() {
	if !d.isCluster() {
		d.online("alter", "--capacity 32 --layout rows")
		return
	}
	d.mustRefuse(d.command("ledgerctl", "alter --layout rows", d.url(d.cells[0].streams[0])), "cluster")
	d.online("alter", "--capacity 32")
}

// workInVain makes the records that a restore will lose. In the second round, consumers commit the first.
func (d *drill) workInVain() {
	d.each(func(c *cell) {
		c.round()
		c.round()
		c.mustBeTold, c.told = true, false
	})
}

// forget takes those records from the cells for which nobody stores them again.
func (d *drill) forget() {
	d.each(func(c *cell) {
		for n := len(c.strings) - 2*roundSize; c.reads && n < len(c.strings); n++ {
			c.gone[n] = true
		}
	})
}

// backUp copies all streams. The result puts the copy in the place of "data", which becomes "old". With withOld, the
// restore also takes what only "old" has.
func (d *drill) backUp() (restore func(withOld bool)) {
	backup := d.unused("backup")
	if d.isCluster() {
		d.ctl("cluster backup data", backup)
	} else {
		d.ctl("backup data", backup)
	}
	return func(withOld bool) {
		old, sources := d.unused("old"), backup
		if withOld && d.isCluster() {
			d.ctl("cluster backup data", backup)
		} else if withOld {
			sources += " " + old
		}
		d.move("data", old)
		d.ctl("restore --only-listed " + sources + " data")
	}
}

func (d *drill) restoreBackup(withOld bool) {
	restore := d.backUp()
	d.workInVain()
	d.offline(func() {
		restore(withOld)
		if withOld { // nothing is lost
			d.each(func(c *cell) { c.mustBeTold = false })
		} else {
			d.forget()
		}
	})
}

func (d *drill) learnFlag() string {
	if !d.hasStrings {
		return ""
	}
	return "--learn " + d.symField
}

// eachDir is eachStream for directories, which include that of a replay's snapshots.
func (d *drill) eachDir(f func(dir string)) {
	d.eachStream(func(name string) { f("data/" + name) })
	for _, dir := range must(filepath.Glob(d.path("data/*-state"))) {
		f(dir)
	}
}

func (d *drill) upload() {
	mustSucceed(os.Mkdir(d.path("bucket"), 0o700))
	uploadAll := func(location string) {
		d.eachDir(func(dir string) {
			d.ctl("seal", location+"/"+filepath.Base(dir))
			d.ctl("tier set", dir, "file://"+d.path("bucket"))
			d.ctl("tier upload", dir)
		})
	}
	if d.isCluster() {
		uploadAll(d.location())
	} else {
		d.offline(func() { uploadAll("data") })
	}
}

func (d *drill) restoreBucket() {
	adopt := func(dir string) { d.ctl("tier adopt", dir, "--yes") }
	d.upload()
	mustSucceed(os.CopyFS(d.path("uploaded"), os.DirFS(d.path("bucket"))))
	d.workInVain()
	d.offline(func() {
		d.move("data", d.unused("old"))
		d.move("bucket", "later") // a machine that is lost makes no last upload
		d.move("uploaded", "bucket")
		d.ctl("tier restore file://"+d.path("bucket"), "data")
		if !d.isCluster() {
			d.eachDir(adopt)
		}
		d.forget()
	})
	if d.isCluster() {
		d.eachDir(adopt)
	}
}

const allRecords = "--before 2100-01-01T00:00:00Z --yes"

func (d *drill) loseBucket() {
	d.upload()
	d.online("retain", allRecords)
	d.bucketIsDown = true
}

// migrate starts a restarted program on the new name. One that is left running finds the copy under the old name.
// A cluster's streams are migrated in a backup, from which a new cluster is created.
func (d *drill) migrate(flags string) {
	leaveCluster := func(bool) {}
	if d.isCluster() {
		d.pause()
		leaveCluster = d.backUp()
	}
	d.offline(func() {
		leaveCluster(false)
		d.each(func(c *cell) {
			for i, name := range c.streams {
				d.ctl("migrate data/"+name, "data/"+d.unused(name), c.withKey(flags))
				if c.restarts {
					c.streams[i] = d.unused(name)
				} else {
					d.move("data/"+name, d.unused(name))
					d.move("data/"+d.unused(name), "data/"+name)
				}
			}
		})
	})
}

func (d *drill) firstString() {
	d.pause()
	db := must(d.connect())
	defer db.Close()
	d.each(func(c *cell) {
		s := must(db.Open(d.Context(), c.streams[0], store.OpenOptions{}))
		must(s.Intern(d.Context(), d.symField, "FIRST"))
	})
	d.hasStrings = true
}

func (d *drill) retain() {
	d.online("seal", "")
	d.online("retain", allRecords)
	d.each(func(c *cell) {
		for n := range c.strings {
			c.gone[n] = true
		}
	})
}

func (d *drill) compact() {
	d.online("seal", "")
	d.online("compact", "")
}
