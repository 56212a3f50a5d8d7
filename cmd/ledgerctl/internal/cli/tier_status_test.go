package cli

import "testing"

func TestTierStatusReportsDamage(t *testing.T) {
	w := newWorkspace(t)
	w.tieredAt("a", "")
	w.removeObjects("*/hint")
	w.tierSays(0, "warning: hint", "tier status a")
	w.removeObjects("*/segments/*2-2-*")
	w.tierSays(3, "records [2, 4)", "tier status a")
}

func TestTierRestoreWarnsOfARepeatedName(t *testing.T) {
	w := newWorkspace(t)
	w.tieredAt("a", "")
	w.run("rm a --yes")
	w.tieredAt("a", "")
	w.tierSays(0, "several streams were named a", "tier restore -q", w.bucketURL("bucket"), "r")
	w.run("verify r/a")
	w.removeObjects("removed/*")
	w.tierSays(1, "does not record which stream has the name a", "tier restore -q", w.bucketURL("bucket"), "other")
}

func TestTierRefusesAnInvalidBucketName(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	newWorkspace(t).tierSays(2, "shorter than 3", "tier restore s3://b2/x r --endpoint http://127.0.0.1:1 --region r")
}
