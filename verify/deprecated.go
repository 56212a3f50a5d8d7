package verify

// Layout is another name for FileMap.
//
// Deprecated: Use FileMap.
type Layout = FileMap
