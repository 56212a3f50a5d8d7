//! Ledger's engine for Rust. docs/c.md is the guide, and ledger.h has the options and the exact rules of each call.
//!
//! Derive [`Row`](derive@Row) for a struct, or let `ledgerctl struct --language rust` print that of a stream. Methods
//! whose names end in `_with` take typed options, and the others take `"name=value"`.
//!
//! A handle closes when it, its clones and all that was opened through it are dropped. A failure is then printed: call
//! `close` to get it instead.

mod error;
mod ffi;
mod handle;
mod options;
mod padding;
mod producer;
mod reader;
mod row;
mod stream;

pub use error::{Code, Error, Fate, Result};
pub use ledger_derive::Row;
pub use options::{
    ConsumerOptions, Durability, ProducerOptions, QueryOptions, Scaled, ScanOptions, StoreOptions, StreamOptions,
};
pub use producer::Producer;
pub use reader::Reader;
pub use row::{Field, Id, Row, Side, Uuid, Value};
pub use stream::{Range, Store, Stream, Table};
