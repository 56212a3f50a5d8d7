package stream

// EventSealLag is another name for EventWriteStall.
//
// Deprecated: Use EventWriteStall.
const EventSealLag = EventWriteStall
