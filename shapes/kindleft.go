package shapes

// KindLeft marks an imported venue event whose quantity is the remainder of a resting order.
const KindLeft = 128
