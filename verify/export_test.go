package verify

// Most tests have their streams in memory.
var (
	InspectOn = inspectOn
	RepairOn  = repairOn
)
