//! An `Id<20>` has the size of a char24, but its last four bytes are padding. Rust neither initializes nor keeps them.

use crate::{Code, Error, Field, Result, Row};
use std::ffi::c_void;
use std::mem::MaybeUninit;
use std::ops::Range;

/// Returns the padding within the fields of some rows. `ensure` has checked that each field lies inside its row.
fn places<T: Row>(rows: usize) -> impl Iterator<Item = (&'static Field, Range<usize>)> {
    T::FIELDS.iter().filter(|f| f.used < f.size).flat_map(move |f| {
        let starts = (0..rows).map(move |row| row * size_of::<T>() + f.offset as usize);
        starts.map(move |start| (f, start + f.used as usize..start + f.size as usize))
    })
}

/// Calls `read` with the rows, or with a copy that has zeros in the padding of its IDs.
pub(crate) fn zeroed<T: Row, R>(rows: &[T], read: impl FnOnce(*const c_void) -> R) -> R {
    if places::<T>(1).next().is_none() {
        return read(rows.as_ptr().cast());
    }
    let mut copy: Vec<_> = rows.iter().copied().map(MaybeUninit::new).collect();
    for (_, place) in places::<T>(rows.len()) {
        // SAFETY: the place is inside the copy.
        unsafe { copy.as_mut_ptr().cast::<u8>().add(place.start).write_bytes(0, place.len()) };
    }
    read(copy.as_ptr().cast())
}

/// Refuses IDs that reach into their padding, in one field or in all.
///
/// # Safety
///
/// The engine must have just written those fields of the rows.
pub(crate) unsafe fn check<T: Row>(first: *const c_void, rows: usize, only: Option<&str>) -> Result<()> {
    for (f, place) in places::<T>(rows).filter(|(f, _)| only.unwrap_or(f.name) == f.name) {
        // SAFETY: the place is inside the rows, and initialized.
        let padding = unsafe { std::slice::from_raw_parts(first.cast::<u8>().add(place.start), place.len()) };
        if padding.iter().any(|&byte| byte != 0) {
            let message = format!("{} has an ID that does not fit Id<{}>: use Id<{}>", f.name, f.used, f.size);
            return Err(Error::new(Code::MISMATCH, format!("{message} for {}", f.kind())));
        }
    }
    Ok(())
}
