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
