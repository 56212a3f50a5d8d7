//! The declarations of ledger.h, and the conversions that all calls share.
//!
//! The library checks handles and the size of rows, allows any thread, and keeps no pointer. So a call is sound if each
//! pointer is valid for its length until the call returns.

use crate::{Code, Range, Result};
use std::ffi::{CString, c_char, c_void};
use std::time::Duration;

#[repr(C)]
pub struct Error {
    pub code: i32,
    pub fate: i32,
    pub a: u64,
    pub b: u64,
    pub message: [u8; 1000],
}

#[repr(C)]
pub struct Field {
    pub name: Text,
    pub kind: Text,
    pub offset: u32,
    pub size: u32,
    pub class: u32,
}

#[repr(C)]
pub struct Layout {
    pub unit: Text,
    pub size: usize,
    pub fields: *const Field,
    pub count: usize,
}

type Text = *const c_char;
type Texts = *const Text;
type E = *mut Error;

pub const HEADER: i64 = -1;

#[rustfmt::skip]
unsafe extern "C" {
    pub fn ledger_open(location: Text, options: Texts, e: E) -> i64;
    pub fn ledger_close(h: i64, e: E) -> i64;
    pub fn ledger_note(h: i64, text: *mut u8, size: usize, e: E) -> i64;
    pub fn ledger_ensure(h: i64, name: Text, layout: *const Layout, options: Texts, e: E) -> i64;
    pub fn ledger_symbol(h: i64, field: Text, text: Text, e: E) -> i64;
    pub fn ledger_declare(h: i64, field: Text, texts: Texts, e: E) -> i64;
    pub fn ledger_text(h: i64, field: Text, symbol: u64, text: *mut u8, size: usize, e: E) -> i64;
    pub fn ledger_set(h: i64, row: *mut c_void, width: usize, field: Text, text: Text, e: E) -> i64;
    pub fn ledger_get(h: i64, row: *const c_void, width: usize, field: Text, text: *mut u8, size: usize, e: E) -> i64;
    pub fn ledger_route(h: i64, row: *const c_void, width: usize, e: E) -> i64;
    pub fn ledger_append(h: i64, rows: *const c_void, width: usize, count: usize, ranges: *mut Range, room: usize,
        e: E) -> i64;
    pub fn ledger_sync(h: i64, e: E) -> i64;
    pub fn ledger_producer(h: i64, name: Text, options: Texts, newest: *mut u64, e: E) -> i64;
    pub fn ledger_send(h: i64, rows: *const c_void, width: usize, count: usize, e: E) -> i64;
    pub fn ledger_wait(h: i64, ticket: i64, ranges: *mut Range, room: usize, timeout: i64, e: E) -> i64;
    pub fn ledger_settled(h: i64, e: E) -> i64;
    pub fn ledger_number(h: i64, ticket: i64, e: E) -> i64;
    pub fn ledger_last(h: i64, row: *mut c_void, size: usize, e: E) -> i64;
    pub fn ledger_flush(h: i64, timeout: i64, e: E) -> i64;
    pub fn ledger_scan(h: i64, options: Texts, e: E) -> i64;
    pub fn ledger_consume(h: i64, name: Text, options: Texts, e: E) -> i64;
    pub fn ledger_find(h: i64, field: Text, ids: Texts, e: E) -> i64;
    pub fn ledger_next(h: i64, rows: *mut c_void, width: usize, room: usize, partitions: *mut u32, timeout: i64,
        e: E) -> i64;
    pub fn ledger_cursor(h: i64, text: *mut u8, size: usize, e: E) -> i64;
    pub fn ledger_finish(h: i64, e: E) -> i64;
    pub fn ledger_query(h: i64, name: Text, arguments: Texts, rows: *mut usize, columns: *mut usize, e: E) -> i64;
    pub fn ledger_cell(h: i64, row: i64, column: usize, text: *mut u8, size: usize, e: E) -> i64;
}

pub fn call(function: impl FnOnce(E) -> i64) -> Result<i64> {
    let mut e = Error { code: 0, fate: 0, a: 0, b: 0, message: [0; 1000] };
    match function(&mut e) {
        result @ 0.. => Ok(result),
        _ => Err((&e).into()),
    }
}

pub fn call_for_text(function: impl Fn(*mut u8, usize, E) -> i64) -> Result<String> {
    let mut text = vec![0; 128];
    loop {
        match call(|e| function(text.as_mut_ptr(), text.len(), e)) {
            Ok(length) => return Ok(String::from_utf8_lossy(&text[..length as usize]).into_owned()),
            Err(e) if e.code == Code::SHORT_BUFFER => text.resize(e.a as usize, 0),
            Err(e) => return Err(e),
        }
    }
}

/// Returns the ranges that a call has filled, or puts them into its error.
pub fn filled(result: Result<i64>, mut ranges: Vec<Range>) -> Result<Vec<Range>> {
    ranges.retain(|range| range.end != 0);
    match result {
        Ok(_) => Ok(ranges),
        Err(e) => Err(crate::Error { stored: ranges, ..e }),
    }
}

pub fn text(text: &str) -> Result<CString> {
    CString::new(text).map_err(|_| crate::Error::new(Code::ARGUMENT, format!("{text:?} has a NUL")))
}

pub fn timeout(timeout: Option<Duration>) -> i64 {
    timeout.and_then(|t| t.as_nanos().try_into().ok()).unwrap_or(-1)
}

/// Strings, and pointers to them that end with null.
pub struct List {
    _texts: Vec<CString>,
    pointers: Vec<Text>,
}

impl List {
    pub fn new(items: &[&str]) -> Result<List> {
        let texts = items.iter().map(|item| text(item)).collect::<Result<Vec<_>>>()?;
        let mut pointers: Vec<_> = texts.iter().map(|text| text.as_ptr()).collect();
        pointers.push(std::ptr::null());
        Ok(List { _texts: texts, pointers })
    }

    pub fn as_ptr(&self) -> Texts {
        self.pointers.as_ptr()
    }
}
