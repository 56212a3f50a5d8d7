package digits

// Parse adds the decimal digits at the start of text to the end of v, and returns how many there were. The
// caller limits the length of text so that the result cannot overflow.
func Parse(v int64, text string) (_ int64, count int) {
	const highs = 0xf0f0f0f0f0f0f0f0
	for ; count+8 <= len(text); count += 8 {
		s := text[count : count+8]
		x := uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
			uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
		if x&highs != zeros || (x+0x0606060606060606)&highs != zeros {
			break
		}
		x = (x - zeros) * (1 + 10<<8) >> 8 & 0x00ff00ff00ff00ff // pairs of digits
		x = x * (1 + 100<<16) >> 16 & 0x0000ffff0000ffff        // groups of four
		v = v*1e8 + int64(x*(1+10000<<32)>>32)
	}
	for ; count < len(text) && text[count]-'0' <= 9; count++ {
		v = 10*v + int64(text[count]-'0')
	}
	return v, count
}
