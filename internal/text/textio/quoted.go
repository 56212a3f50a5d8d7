package textio

// Quoted reports whether the current member's value is a string. Call it from the callback of Members.
func (o *Object) Quoted() bool { return o.json.text[o.json.dec.InputOffset()-1] == '"' }
