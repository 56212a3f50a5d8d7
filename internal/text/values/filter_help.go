package values

// FilterHelp describes the syntax of conditions, for the help of commands.
const FilterHelp = `A condition compares fields, seq and ts with values or with each other:

  comparison   px >= 64000.00          == != < <= > >=, with decimals as printed
  list, range  sym in [1, 2]           not in [1, 2], between 1 and 5
  logic        qty > 0 && !(px < 10)   && || ! and brackets
  arithmetic   flags & 512 != 0        + - * / % & |, on both sides
  time         ts >= 2026-10-12        ts >= 10m, ts - venue_ts > 5ms
  side, kind   side == buy             by name
  string, ID   sym == "BTC-USD"        == != in and not in; "" is no ID
  absent       fee is null             is not null

A string that is not in the stream's dictionary is an error.`
