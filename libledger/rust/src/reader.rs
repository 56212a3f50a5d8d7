use crate::ffi::{self, call, call_for_text};
use crate::handle::Handle;
use crate::{Code, Result, Row, padding};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

/// A scan, consumer or search.
///
/// As an iterator it takes one row at a time, so [`Reader::cursor`] and [`Reader::finish`] are exact after a break. It
/// continues after [`Code::GAP`] and [`Code::REWOUND`], and ends after any other error. [`Reader::read`] is faster.
#[derive(Debug)]
pub struct Reader<T> {
    handle: Arc<Handle>,
    failed: bool,
    row: PhantomData<T>,
}

impl<T: Row> Reader<T> {
    pub(crate) fn new(handle: Arc<Handle>) -> Self {
        Reader { handle, failed: false, row: PhantomData }
    }

    /// Waits for records, and returns how many rows it has filled, or 0 at the end. After [`Code::TIMEOUT`] the reader
    /// continues.
    pub fn read(&mut self, rows: &mut [T], timeout: Option<Duration>) -> Result<usize> {
        self.read_with_partitions(rows, &mut [], timeout)
    }

    /// Is [`Reader::read`] that also gives the partition of each row. The shorter slice limits their number, unless
    /// `partitions` is empty.
    pub fn read_with_partitions(
        &mut self,
        rows: &mut [T],
        partitions: &mut [u32],
        timeout: Option<Duration>,
    ) -> Result<usize> {
        let (room, partitions) = match partitions.len() {
            0 => (rows.len(), std::ptr::null_mut()),
            n => (rows.len().min(n), partitions.as_mut_ptr()),
        };
        let (raw, rows, timeout) = (self.handle.raw, rows.as_mut_ptr().cast(), ffi::timeout(timeout));
        let count = call(|e| unsafe { ffi::ledger_next(raw, rows, size_of::<T>(), room, partitions, timeout, e) })?;
        if let Err(too_long) = unsafe { padding::check::<T>(rows, count as usize, None) } {
            self.handle.close()?; // or the next call would skip or commit these rows
            return Err(too_long);
        }
        Ok(count as usize)
    }

    /// Returns the position after the last row, for the option `cursor`.
    pub fn cursor(&mut self) -> Result<String> {
        call_for_text(|text, size, e| unsafe { ffi::ledger_cursor(self.handle.raw, text, size, e) })
    }

    /// Takes the warnings, if the store was opened with `notes=keep`.
    pub fn notes(&self) -> Result<Vec<String>> {
        self.handle.notes()
    }

    /// Commits and closes a consumer, and returns how many of its rows will come again. Dropping it commits nothing.
    pub fn finish(self) -> Result<u64> {
        call(|e| unsafe { ffi::ledger_finish(self.handle.raw, e) }).map(|n| n as u64)
    }
}

impl<T: Row> Iterator for Reader<T> {
    type Item = Result<T>;

    fn next(&mut self) -> Option<Result<T>> {
        if self.failed {
            return None;
        }
        let mut row = [T::default()];
        match self.read(&mut row, None) {
            Ok(0) => None,
            Ok(_) => Some(Ok(row[0])),
            Err(e) => {
                self.failed = e.code != Code::GAP && e.code != Code::REWOUND;
                Some(Err(e))
            }
        }
    }
}
