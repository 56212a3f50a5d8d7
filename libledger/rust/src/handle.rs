use crate::{Code, Result, ffi};
use std::io::Write;
use std::sync::Arc;

/// An open handle, which keeps its parent open.
#[derive(Debug)]
pub struct Handle {
    pub raw: i64,
    _parent: Option<Arc<Handle>>,
}

impl Handle {
    pub fn new(raw: i64, parent: Option<&Arc<Handle>>) -> Arc<Handle> {
        Arc::new(Handle { raw, _parent: parent.cloned() })
    }

    /// The library never uses a number twice, so later calls fail and do no harm.
    pub fn close(&self) -> Result<()> {
        ffi::call(|e| unsafe { ffi::ledger_close(self.raw, e) }).map(drop)
    }

    pub fn notes(&self) -> Result<Vec<String>> {
        let mut notes = Vec::new();
        loop {
            let note = ffi::call_for_text(|text, size, e| unsafe { ffi::ledger_note(self.raw, text, size, e) })?;
            if note.is_empty() {
                return Ok(notes);
            }
            notes.push(note);
        }
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        match self.close() {
            Err(e) if e.code != Code::HANDLE && e.code != Code::PROCESS => {
                let _ = writeln!(std::io::stderr(), "ledger: closing has failed: {e}");
                // eprintln could panic
            }
            _ => {}
        }
    }
}
