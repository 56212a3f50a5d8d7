use crate::ffi::{self, call};
use crate::handle::Handle;
use crate::{Range, Result, Row, padding};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

/// Stores batches in order and each once, without waiting for one before it sends the next.
#[derive(Clone, Debug)]
pub struct Producer<T> {
    handle: Arc<Handle>,
    newest: u64,
    row: PhantomData<T>,
}

impl<T: Row> Producer<T> {
    pub(crate) fn new(handle: Arc<Handle>, newest: u64) -> Self {
        Producer { handle, newest, row: PhantomData }
    }

    /// Returns how many batches the name had stored when the producer was opened. Refused ones do not count.
    pub fn newest(&self) -> u64 {
        self.newest
    }

    /// Returns the last record that the name has stored, after which a program resumes. It fails if that is gone.
    pub fn last(&self) -> Result<Option<T>> {
        let mut row = [T::default()];
        let found = call(|e| unsafe { ffi::ledger_last(self.handle.raw, row.as_mut_ptr().cast(), size_of::<T>(), e) })?;
        unsafe { padding::check::<T>(row.as_ptr().cast(), usize::from(found > 0), None) }?;
        Ok((found > 0).then_some(row[0]))
    }

    /// Returns the ticket up to which [`wait`](Self::wait) has the outcomes at hand. It does not wait.
    pub fn settled(&self) -> Result<i64> {
        call(|e| unsafe { ffi::ledger_settled(self.handle.raw, e) })
    }

    /// Returns a batch's number among those of the name, or 0 if it is known not to be stored.
    pub fn number(&self, ticket: i64) -> Result<u64> {
        call(|e| unsafe { ffi::ledger_number(self.handle.raw, ticket, e) }).map(|number| number as u64)
    }

    /// Takes a batch, and returns its ticket. After an error the batch was not taken.
    pub fn send(&self, rows: &[T]) -> Result<i64> {
        padding::zeroed(rows, |first| {
            call(|e| unsafe { ffi::ledger_send(self.handle.raw, first, size_of::<T>(), rows.len(), e) })
        })
    }

    /// Waits for one of the last 4,096 tickets. After a timeout, the batch is still on its way.
    pub fn wait(&self, ticket: i64, timeout: Option<Duration>) -> Result<Vec<Range>> {
        let (raw, timeout) = (self.handle.raw, ffi::timeout(timeout));
        let mut room = 2;
        loop {
            let mut ranges = vec![Range::default(); room];
            let result = call(|e| unsafe { ffi::ledger_wait(raw, ticket, ranges.as_mut_ptr(), room, timeout, e) });
            if ranges[room - 1].end == 0 {
                return ffi::filled(result, ranges);
            }
            room *= 8;
        }
    }

    /// Waits for all batches, and returns the error of the first that has failed.
    pub fn flush(&self, timeout: Option<Duration>) -> Result<()> {
        call(|e| unsafe { ffi::ledger_flush(self.handle.raw, ffi::timeout(timeout), e) }).map(drop)
    }

    /// Flushes for at most 10 seconds, and frees the name.
    pub fn close(&self) -> Result<()> {
        self.handle.close()
    }
}
