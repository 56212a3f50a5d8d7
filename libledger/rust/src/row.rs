use crate::{Code, Error, Result};
use std::borrow::Cow;
use std::fmt;

/// A struct that has the form of a record. [Derive it](derive@crate::Row), which needs no unsafe code.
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
    kind: Kind,
    pub(crate) offset: u32,
    pub(crate) size: u32,
    /// The size without padding.
    pub(crate) used: u32,
    pub(crate) class: u32,
    pub(crate) is_side: bool,
}

#[derive(Clone, Copy, Debug)]
enum Kind {
    Given(&'static str),
    /// That of the type, and a scale or dict.
    Derived(fn() -> String, &'static str),
}

impl Field {
    #[doc(hidden)]
    pub const fn new<R, T: Value>(name: &'static str, kind: &'static str, offset: usize, _: fn(&R) -> &T) -> Field {
        let (size, used) = (size_of::<T>() as u32, T::SIZE as u32);
        Field { name, kind: Kind::Given(kind), offset: offset as u32, size, used, class: T::CLASS, is_side: T::IS_SIDE }
    }

    #[doc(hidden)]
    pub const fn derived<R, T: Value>(
        name: &'static str,
        suffix: &'static str,
        offset: usize,
        member: fn(&R) -> &T,
    ) -> Field {
        Field { kind: Kind::Derived(T::kind, suffix), ..Field::new(name, "", offset, member) }
    }

    pub(crate) fn kind(&self) -> String {
        match self.kind {
            Kind::Given(kind) => kind.into(),
            Kind::Derived(of_type, suffix) => of_type() + suffix,
        }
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
        /// The bytes that hold the value, without padding.
        const SIZE: usize;
        /// Whether the type has Ledger's codes for sides.
        const IS_SIDE: bool = false;

        fn kind() -> String;
    }
}

/// A type that a field can have: an integer of up to 64 bits, an [`Id`], a [`Uuid`] or a [`Side`].
pub trait Value: sealed::Class {}

impl<T: sealed::Class> Value for T {}

macro_rules! classes {
    ($class:literal: $($t:ty),*) => {
        $(impl sealed::Class for $t {
            const CLASS: u32 = $class;
            const SIZE: usize = size_of::<$t>();

            fn kind() -> String {
                stringify!($t).to_lowercase()
            }
        })*
    };
}

classes!(1: i8, i16, i32, i64);
classes!(2: u8, u16, u32, u64);
classes!(3: Uuid);

impl<const N: usize> sealed::Class for Id<N> {
    const CLASS: u32 = 3;
    const SIZE: usize = N;

    fn kind() -> String {
        format!("char{N}")
    }
}

impl sealed::Class for Side {
    const CLASS: u32 = u8::CLASS;
    const SIZE: usize = u8::SIZE;
    const IS_SIDE: bool = true;

    fn kind() -> String {
        u8::kind()
    }
}

/// The side of an order. It is no enum, because a record may hold any byte. The default is that of a zeroed row: buy.
///
/// It has Ledger's own codes, so `ensure` refuses a stream that states others. Use an integer there.
#[repr(transparent)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Side(pub u8);

impl Side {
    /// A purchase.
    pub const BUY: Side = Side(0);
    /// A sale.
    pub const SELL: Side = Side(1);
    /// Neither, or not known, as in an auction.
    pub const NONE: Side = Side(2);
}

impl fmt::Display for Side {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Side::BUY => f.pad("buy"),
            Side::SELL => f.pad("sell"),
            Side::NONE => f.pad("none"),
            Side(other) => other.fmt(f),
        }
    }
}

/// The bytes of a UUID in their natural order. All zeros is none.
#[repr(C, align(8))]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Uuid(pub [u8; 16]);

impl fmt::Display for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hex = format!("{:032x}", u128::from_be_bytes(self.0));
        f.pad(&[&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-"))
    }
}

/// An ID of up to N bytes of text. N is that of its kind, such as 24 for char24. The default is none.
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
