//! Ledger's engine for Rust. docs/c.md is the guide, and ledger.h has the options and the exact rules of each call.
//!
//! `ledgerctl struct --language rust` prints the [`Row`] of a stream. Options are `"name=value"`.
//!
//! A handle closes when it, its clones and all that was opened through it are dropped. A failure is then printed: call
//! `close` to get it instead.

mod error;
mod ffi;
mod handle;
mod producer;
mod reader;
mod row;
mod stream;

pub use error::{Code, Error, Fate, Result};
pub use producer::Producer;
pub use reader::Reader;
pub use row::{Field, Id, Row, Uuid, Value};
pub use stream::{Range, Store, Stream, Table};
