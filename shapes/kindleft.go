package shapes

// KindLeft marks an imported venue event whose quantity is the remainder of a resting order.
const KindLeft = 128

// KindFilled marks an imported execution of a resting order. A separate Reduce changes the book.
const KindFilled = 129
