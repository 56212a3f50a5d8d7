use crate::{Range, ffi};
use std::fmt;

/// The result of each call.
pub type Result<T> = std::result::Result<T, Error>;

/// The kind of an error. Treat one that you do not know like [`Code::FAILED`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Code(pub i32);

impl Code {
    /// See the message.
    pub const FAILED: Code = Code(-1);
    /// A null pointer, or a bad name, option or condition.
    pub const ARGUMENT: Code = Code(-2);
    /// The handle is not open, or is of another kind.
    pub const HANDLE: Code = Code(-3);
    /// The engine cannot run in this process, as after a fork.
    pub const PROCESS: Code = Code(-4);
    /// The text needs a buffer of `a` bytes.
    pub const SHORT_BUFFER: Code = Code(-5);
    /// The handle was closed during the call.
    pub const CLOSED: Code = Code(-6);
    /// The time is up.
    pub const TIMEOUT: Code = Code(-7);
    /// Another thread is in a call on this reader.
    pub const IN_USE: Code = Code(-8);
    /// A number, ID or symbol does not fit its field.
    pub const VALUE: Code = Code(-9);
    /// The struct is not the stream's record.
    pub const MISMATCH: Code = Code(-10);
    /// There is no such stream.
    pub const NOT_FOUND: Code = Code(-11);
    /// The credential is unknown, or lacks a role.
    pub const ACCESS: Code = Code(-12);
    /// Another writer has the directory.
    pub const LOCKED: Code = Code(-13);
    /// Another producer has the name.
    pub const BUSY: Code = Code(-14);
    /// Another producer has taken the name over.
    pub const FENCED: Code = Code(-15);
    /// Row `a` of the batch repeats a unique key; the producer continues.
    pub const DUPLICATE: Code = Code(-16);
    /// Records that the check of a unique key needs are gone; the producer continues.
    pub const KEYS_GONE: Code = Code(-17);
    /// The stream has forgotten the producer's name.
    pub const PRODUCER_UNKNOWN: Code = Code(-18);
    /// The records from `a` up to `b` are gone; a reader continues.
    pub const GAP: Code = Code(-19);
    /// The sequence numbers from `a` on were reused; a reader continues at `a`.
    pub const REWOUND: Code = Code(-20);
    /// The reader may have missed a deletion.
    pub const COMPACTED: Code = Code(-21);
    /// The name or the cursor belongs to another stream.
    pub const REPLACED: Code = Code(-22);
    /// This needs a later version of the schema.
    pub const SCHEMA_CHANGED: Code = Code(-23);
    /// A file is damaged or cannot be read.
    pub const CORRUPT: Code = Code(-24);
    /// The disk is full.
    pub const NO_SPACE: Code = Code(-25);
    /// A write or sync has failed; close the stream and open it again.
    pub const POISONED: Code = Code(-26);
    /// A panic in the library.
    pub const BUG: Code = Code(-27);
    /// The records do not decide some cells of a query; `partial=true` gives its rows.
    pub const INCOMPLETE: Code = Code(-28);
}

/// What became of the batch of a call that failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// No row is stored.
    NotStored,
    /// It may be stored, now or later. The next producer of the name can tell.
    InDoubt,
    /// Some partitions have their rows: see [`Error::stored`].
    PartlyStored,
    /// It was stored before a reconnect, and the stream has forgotten where.
    Stored,
}

/// A failed call.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Error {
    /// Its kind.
    pub code: Code,
    /// That of its batch.
    pub fate: Fate,
    /// 0 unless the code says otherwise.
    pub a: u64,
    /// 0 unless the code says otherwise.
    pub b: u64,
    /// For people.
    pub message: String,
    /// The parts of the batch that are known to be stored.
    pub stored: Vec<Range>,
}

impl Error {
    pub(crate) fn new(code: Code, message: String) -> Error {
        Error { code, fate: Fate::NotStored, a: 0, b: 0, message, stored: Vec::new() }
    }
}

impl From<&ffi::Error> for Error {
    fn from(e: &ffi::Error) -> Error {
        let text = e.message.split(|&byte| byte == 0).next().unwrap_or_default();
        let fate = match e.fate {
            0 => Fate::NotStored,
            2 => Fate::PartlyStored,
            3 => Fate::Stored,
            _ => Fate::InDoubt,
        };
        let message = String::from_utf8_lossy(text).into_owned();
        Error { fate, a: e.a, b: e.b, ..Error::new(Code(e.code), message) }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}
