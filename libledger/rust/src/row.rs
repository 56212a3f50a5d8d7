use crate::{Code, Error, Result};
use std::borrow::Cow;
use std::fmt;

/// A struct that has the form of a record. `ledgerctl struct --language rust` prints one, with this trait.
///
/// # Safety
///
/// Any bytes must be a valid value of the type, as they are for a struct of [`Value`]s.
pub unsafe trait Row: Copy + Default {
    /// The unit of all times: "ns", "us" or "ms".
    const UNIT: &'static str;
    /// seq, ts, and then the others in their order: see [`field!`](crate::field).
    const FIELDS: &'static [Field];
}

/// A field of a [`Row`] as the compiler has laid it out.
#[derive(Clone, Copy, Debug)]
pub struct Field {
    pub(crate) name: &'static str,
    pub(crate) kind: &'static str,
    pub(crate) offset: u32,
    pub(crate) size: u32,
    pub(crate) class: u32,
}

impl Field {
    #[doc(hidden)]
    pub const fn new<R, T: Value>(name: &'static str, kind: &'static str, offset: usize, _: fn(&R) -> &T) -> Field {
        Field { name, kind, offset: offset as u32, size: std::mem::size_of::<T>() as u32, class: T::CLASS }
    }
}

/// Describes a field of `Self` with its name and kind in the stream: `field!(px, "px", "i64:2")`.
#[macro_export]
macro_rules! field {
    ($member:ident, $name:literal, $kind:literal) => {
        $crate::Field::new($name, $kind, ::std::mem::offset_of!(Self, $member), |row: &Self| &row.$member)
    };
}

mod sealed {
    pub trait Class {
        /// A ledger_type.
        const CLASS: u32;
    }
}

/// A type that a field can have: an integer of up to 64 bits, an [`Id`] or a [`Uuid`].
pub trait Value: sealed::Class {}

impl<T: sealed::Class> Value for T {}

macro_rules! classes {
    ($class:literal: $($t:ty),*) => {
        $(impl sealed::Class for $t {
            const CLASS: u32 = $class;
        })*
    };
}

classes!(1: i8, i16, i32, i64);
classes!(2: u8, u16, u32, u64);
classes!(3: Uuid);

impl<const N: usize> sealed::Class for Id<N> {
    const CLASS: u32 = 3;
}

/// The bytes of a UUID in their natural order. All zeros is none.
#[repr(C, align(8))]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Uuid(pub [u8; 16]);

/// An ID of up to N bytes of text. The default is none.
#[repr(C, align(8))]
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Id<const N: usize>([u8; N]);

impl<const N: usize> Id<N> {
    /// Refuses text that is too long or has a NUL. An append refuses other control characters.
    pub fn new(text: &str) -> Result<Self> {
        if text.len() > N || text.contains('\0') {
            return Err(Error::new(Code::VALUE, format!("the ID {text:?} does not fit char{N}")));
        }
        let mut id = Self::default();
        id.0[..text.len()].copy_from_slice(text.as_bytes());
        Ok(id)
    }

    /// Returns the stored bytes, without the zeros at their end.
    pub fn as_bytes(&self) -> &[u8] {
        let length = self.0.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1);
        &self.0[..length]
    }

    /// Returns the text. It has replacement characters only if a program has stored raw bytes.
    pub fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(self.as_bytes())
    }
}

impl<const N: usize> Default for Id<N> {
    fn default() -> Self {
        Id([0; N])
    }
}

impl<const N: usize> fmt::Display for Id<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text())
    }
}

impl<const N: usize> fmt::Debug for Id<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.text())
    }
}
