package roles

// OmitsStatus reports whether the records come from a Go type whose status is not stored. Such a stream rules the role
// out, although its first version has no field that could be taken for the state of an order.
func (r Resolver) OmitsStatus() bool {
	field, isStated := r.statedRoles()[Status]
	if !isStated || field != "" {
		return false
	}
	return len(Resolve(nil, r.History.Version(1).Schema, nil, nil).stateFields()) == 0
}
