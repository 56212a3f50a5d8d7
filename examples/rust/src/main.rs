//! Usage: journal LOCATION COUNT
//!
//! A gateway journals COUNT orders, and acknowledges each once it is durable. Kill it at any time and start it again:
//! it rebuilds its state from the journal, and continues with the first order that is not there.

#![forbid(unsafe_code)]

mod order;

use ledger::{Id, ProducerOptions, Store, Stream, StreamOptions};
use order::Order;

fn report(orders: &Stream<Order>, when: &str) -> ledger::Result<()> {
    let (mut count, mut shares) = (0, 0);
    for order in orders.scan(&[])? {
        count += 1;
        shares += u64::from(order?.qty);
    }
    println!("{when} {count} orders, {shares} shares");
    Ok(())
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, location, count] = &arguments[..] else {
        return Err("usage: journal LOCATION COUNT".into());
    };
    let db = Store::open(location, &[])?;
    let orders = db.ensure_with::<Order>("orders", StreamOptions::new().append_time(true))?;
    // The takeover comes first, so that no earlier gateway can add to what is recovered.
    let gateway = orders.producer_with("gateway", ProducerOptions::new().takeover(true))?;
    report(&orders, "recovered")?;

    let sym = orders.symbol("sym", "ACME")?;
    for n in gateway.newest() + 1..=count.parse()? {
        let order = Order { id: Id::new(&format!("A-{n}"))?, px: 1025, qty: n.try_into()?, sym, ..Order::default() };
        gateway.wait(gateway.send(&[order])?, None)?;
        println!("acknowledged {}", order.id);
    }
    report(&orders, "finished")?;
    Ok(db.close()?)
}
