//go:build !amd64 || purego

package packed

func packFast(_, _ []byte, _ uint64, _, _ int) bool                           { return false }
func inRangeFast(_ *[Block / 64]uint64, _ []byte, _, _ uint64, _, _ int) bool { return false }
func loadFast(*Words, *byte, int, int) bool                                   { return false }
func narrowFast(*byte, *uint64, int, int, int)                                {}
func dotFast(_, _ *View, _ *[Block / 64]uint64, _ *[2]Pairs) (sa, sb, ab int64, ok bool) {
	return 0, 0, 0, false
}
