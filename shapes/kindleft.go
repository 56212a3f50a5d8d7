package shapes

// KindLeft is the kind of an imported venue event that states how much of a resting order remains open.
const KindLeft = 128

// KindFilled is the kind of an imported fill of a resting order. A separate Reduce event updates the order book.
const KindFilled = 129
