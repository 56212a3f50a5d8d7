//! The record of the stream of orders.

#[repr(C)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ledger::Row)]
#[ledger(unit = "ns")]
pub struct Order {
    /// set by the stream
    pub seq: u64,
    /// ns since 1970
    pub ts: i64,
    /// text, and then only zeros
    pub id: ledger::Id<24>,
    /// counts 0.01
    #[ledger(scale = 2)]
    pub px: i64,
    pub qty: u32,
    /// a symbol
    #[ledger(dict)]
    pub sym: u16,
}

#[rustfmt::skip]
const _: () = {
    assert!(std::mem::size_of::<Order>() == 56);
    assert!(std::mem::offset_of!(Order, seq) == 0);
    assert!(std::mem::offset_of!(Order, ts) == 8);
    assert!(std::mem::offset_of!(Order, id) == 16);
    assert!(std::mem::offset_of!(Order, px) == 40);
    assert!(std::mem::offset_of!(Order, qty) == 48);
    assert!(std::mem::offset_of!(Order, sym) == 52);
};
