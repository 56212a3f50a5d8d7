//! Typed options, for the methods whose names end in `_with`. Setting one twice is an error of the call that gets it.

use std::fmt::{self, Display};
use std::time::Duration;

/// What an acknowledgement promises. See docs/durability.md.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Durability {
    /// The batch is on disk.
    Commit,
    /// A segment is on disk once it is sealed.
    Sealed,
    /// The operating system decides when to write.
    Os,
}

macro_rules! options {
    ($name:ident, $method:literal) => {
        #[doc = concat!("The options of [`", $method, "`](crate::", $method, ").")]
        #[derive(Clone, Default)]
        #[must_use]
        pub struct $name(Vec<String>);

        impl $name {
            /// Returns the defaults.
            pub fn new() -> Self {
                Self::default()
            }

            /// Sets an option that has no method, such as an argument of a query.
            pub fn set(mut self, name: &str, value: impl Display) -> Self {
                self.0.push(format!("{name}={value}"));
                self
            }

            pub(crate) fn list(&self) -> Vec<&str> {
                self.0.iter().map(String::as_str).collect()
            }
        }
    };
}

macro_rules! filter {
    () => {
        /// Selects records, with a value for each `?`: `filter("sym == ? && qty > ?", &[&"ACME", &100])`.
        /// A row's symbol stands for its string. A price is a [`Scaled`]: an integer other than 0 is refused.
        pub fn filter(self, condition: &str, values: &[&dyn Display]) -> Self {
            values.iter().fold(self.set("where", condition), |options, &value| {
                if is_integer(value) {
                    options.set("int_param", format_args!("{value}:{}", size_of_val(value)))
                } else {
                    options.set("param", value)
                }
            })
        }
    };
}

/// Only an integer both prints a sign on request and ignores a precision, which shows its type through `dyn Display`.
fn is_integer(value: &dyn Display) -> bool {
    value.to_string().parse::<i128>().is_ok_and(|number| format!("{value:+.1}") == format!("{number:+}"))
}

/// A parameter that counts steps, as a row's member with that scale does: 10100 steps at the scale 2 are 101.00.
#[derive(Clone, Copy, Debug)]
pub struct Scaled {
    /// The member's value.
    pub steps: i64,
    /// The number of decimals.
    pub scale: u8,
}

impl Display for Scaled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scale = usize::from(self.scale);
        let digits = format!("{:01$}", self.steps.unsigned_abs(), scale + 1);
        let (whole, fraction) = digits.split_at(digits.len() - scale);
        let sign = if self.steps < 0 { "-" } else { "" };
        f.pad(format!("{sign}{whole}.{fraction}").trim_end_matches('0').trim_end_matches('.'))
    }
}

fn nanoseconds(span: Duration) -> String {
    format!("{}ns", span.as_nanos().min(i64::MAX as u128))
}

options!(StoreOptions, "Store::open_with");

impl StoreOptions {
    /// Keeps warnings for `notes`, and does not print them.
    pub fn keep_notes(self) -> Self {
        self.set("notes", "keep")
    }

    /// Begins each note of a read or query with its severity and kind, as in `[warning unknown_string]`.
    pub fn note_kinds(self) -> Self {
        self.set("note_kinds", "true")
    }

    /// Limits each call on a server. Zero is no limit.
    pub fn timeout(self, span: Duration) -> Self {
        self.set("timeout", nanoseconds(span))
    }

    /// The credential.
    pub fn token(self, text: &str) -> Self {
        self.set("token", text)
    }

    /// The file of the certificates that TLS trusts.
    pub fn ca(self, text: &str) -> Self {
        self.set("ca", text)
    }

    /// The file of a client certificate.
    pub fn cert(self, text: &str) -> Self {
        self.set("cert", text)
    }

    /// The file of that certificate's key.
    pub fn key(self, text: &str) -> Self {
        self.set("key", text)
    }

    /// Refuses a cluster with another ID.
    pub fn cluster(self, text: &str) -> Self {
        self.set("cluster", text)
    }
}

options!(StreamOptions, "Store::ensure_with");

impl StreamOptions {
    /// With false, a stream that does not exist is an error.
    pub fn create(self, on: bool) -> Self {
        self.set("create", on)
    }

    /// Takes a directory's lock now, and not at the first append.
    pub fn write(self, on: bool) -> Self {
        self.set("write", on)
    }

    /// How old the reads from a cluster may be.
    pub fn max_staleness(self, span: Duration) -> Self {
        self.set("max_staleness", nanoseconds(span))
    }

    /// Gives each field symbols of its own.
    pub fn private_symbols(self) -> Self {
        self.set("symbols", "private")
    }

    /// That of a new stream.
    pub fn durability(self, mode: Durability) -> Self {
        self.set("durability", format!("{mode:?}").to_lowercase())
    }

    /// How often a new stream syncs in the background.
    pub fn sync_every(self, span: Duration) -> Self {
        self.set("sync_every", nanoseconds(span))
    }

    /// The records in a segment of a new stream.
    pub fn capacity(self, n: u64) -> Self {
        self.set("capacity", n)
    }

    /// Lets the stream set ts.
    pub fn append_time(self, on: bool) -> Self {
        self.set("append_time", on)
    }

    /// Creates a set.
    pub fn partitions(self, n: u64) -> Self {
        self.set("partitions", n)
    }

    /// The field that chooses a record's partition.
    pub fn key(self, text: &str) -> Self {
        self.set("key", text)
    }
}

options!(ProducerOptions, "Stream::producer_with");

impl ProducerOptions {
    /// Fences earlier producers of the name.
    pub fn takeover(self, on: bool) -> Self {
        self.set("takeover", on)
    }

    /// Declares that the name has never stored a batch.
    pub fn new_name(self) -> Self {
        self.set("new", "true")
    }

    /// Refuses a batch that repeats a key: one field, or two with a comma.
    pub fn unique(self, text: &str) -> Self {
        self.set("unique", text)
    }

    /// How long a key stays unique.
    pub fn window(self, span: Duration) -> Self {
        self.set("window", nanoseconds(span))
    }

    /// Accepts keys although records in their window are gone.
    pub fn allow_gaps(self, on: bool) -> Self {
        self.set("allow_gaps", on)
    }
}

options!(ScanOptions, "Stream::scan_with");

impl ScanOptions {
    filter!();

    /// The first sequence number.
    pub fn from(self, n: u64) -> Self {
        self.set("from", n)
    }

    /// The sequence number after the last.
    pub fn to(self, n: u64) -> Self {
        self.set("to", n)
    }

    /// The least ts, in the stream's unit.
    pub fn since(self, ts: i64) -> Self {
        self.set("since", ts)
    }

    /// The first ts that is left out.
    pub fn until(self, ts: i64) -> Self {
        self.set("until", ts)
    }

    /// Starts so many records before the end.
    pub fn last(self, n: u64) -> Self {
        self.set("last", n)
    }

    /// Ends after so many records.
    pub fn limit(self, n: u64) -> Self {
        self.set("limit", n)
    }

    /// Reads the newest record first.
    pub fn reverse(self, on: bool) -> Self {
        self.set("reverse", on)
    }

    /// Continues with new records.
    pub fn follow(self, on: bool) -> Self {
        self.set("follow", on)
    }

    /// Continues after a reader's cursor.
    pub fn cursor(self, text: &str) -> Self {
        self.set("cursor", text)
    }

    /// Reads the net records, after busts and corrections.
    pub fn net(self) -> Self {
        self.set("amendments", "apply")
    }

    /// Gives no warning about busts and corrections.
    pub fn ignore_amendments(self) -> Self {
        self.set("amendments", "ignore")
    }
}

options!(ConsumerOptions, "Stream::consume_with");

impl ConsumerOptions {
    filter!();

    /// Starts a new consumer at a sequence number.
    pub fn from(self, n: u64) -> Self {
        self.set("from", n)
    }

    /// Starts it at a ts, in the stream's unit.
    pub fn since(self, ts: i64) -> Self {
        self.set("since", ts)
    }

    /// Starts it after the newest record.
    pub fn end(self, on: bool) -> Self {
        self.set("end", on)
    }

    /// Starts it after a reader's cursor.
    pub fn cursor(self, text: &str) -> Self {
        self.set("cursor", text)
    }

    /// Starts there even if the name has a position.
    pub fn restart(self, on: bool) -> Self {
        self.set("restart", on)
    }

    /// Gives no warning about busts and corrections.
    pub fn ignore_amendments(self) -> Self {
        self.set("amendments", "ignore")
    }
}

options!(QueryOptions, "Stream::query_with");

impl QueryOptions {
    filter!();

    /// The columns, such as `sum(qty)`.
    pub fn select(self, text: &str) -> Self {
        self.set("select", text)
    }

    /// The fields that form groups.
    pub fn by(self, text: &str) -> Self {
        self.set("by", text)
    }

    /// Gives a warning, and no error, if records are gone.
    pub fn partial(self, on: bool) -> Self {
        self.set("partial", on)
    }
}
