//! The crate on directories. The tests in C have the rules of each call.

use ledger::{Code, Fate, Id, Result, Store, Stream};
use std::cell::RefCell;
use std::process::Command;
use std::time::Duration;

#[path = "structs/awkward.rs"]
mod awkward;
#[path = "../../../examples/rust/src/order.rs"]
mod order;
use awkward::AwkwardRow;
use order::Order;

fn open(name: &str) -> Result<Store> {
    let dir = format!("{}/{name}", env!("CARGO_TARGET_TMPDIR"));
    let _ = std::fs::remove_dir_all(&dir); // of an earlier run
    Store::open(&dir, &["notes=keep"])
}

fn orders(stream: &Stream<Order>, count: u32) -> Result<Vec<Order>> {
    let sym = stream.symbol("sym", "ACME")?;
    let order = |qty| Ok(Order { id: Id::new(&format!("A-{qty}"))?, qty, sym, ..Order::default() });
    (0..count).map(order).collect()
}

#[test]
fn values() -> Result<()> {
    let db = open("values")?;
    let stream = db.ensure::<AwkwardRow>("awkward", &[])?;
    let (uuid, long) = ("123e4567-e89b-12d3-a456-426614174000", "x".repeat(200));
    let mut row = AwkwardRow { type_: Id::new("12345678")?, ..Default::default() };
    stream.set(&mut row, "ref", uuid)?;
    stream.set(&mut row, "self", "-1.5")?;
    stream.set(&mut row, "unix", &long)?;
    assert_eq!(stream.append(&[row])?[0].end, 1);
    assert_eq!(stream.scan(&[])?.collect::<Result<Vec<_>>>()?, [row]);
    assert_eq!((row.self_, row.ref_.0[0], &*row.type_.text()), (-1500, 0x12, "12345678"));
    assert_eq!((stream.get(&row, "ref")?, stream.text("unix", row.unix)?), (uuid.into(), long));
    assert!(stream.append(&[])?.is_empty());

    assert_eq!(Id::<8>::new("123456789").unwrap_err().code, Code::VALUE);
    assert_eq!(stream.symbol::<u16>("unix", "A").unwrap_err().code, Code::VALUE);
    assert_eq!(stream.set(&mut row, "type", "a\0b").unwrap_err().code, Code::ARGUMENT);
    assert_eq!(db.ensure::<Order>("awkward", &[]).unwrap_err().code, Code::MISMATCH);
    Ok(())
}

#[test]
fn producers_and_readers() -> Result<()> {
    let stream = open("readers")?.ensure::<Order>("orders", &[])?; // the store outlives its value
    let rows = orders(&stream, 3)?;
    let producer = stream.producer("gateway", &["unique=id"])?;
    assert_eq!(producer.wait(producer.send(&rows)?, None)?[0].end, 3);
    let refusal = producer.send(&rows[1..]).unwrap_err();
    assert_eq!((refusal.code, refusal.fate), (Code::DUPLICATE, Fate::NotStored));
    producer.flush(None)?;
    assert_eq!((producer.settled()?, producer.number(1)?), (1, 1));
    assert_eq!(producer.last()?.map(|row| row.qty), Some(2));
    drop(producer);
    assert_eq!(stream.producer("gateway", &[])?.newest(), 1);

    let mut scan = stream.scan(&[])?;
    scan.next();
    assert_eq!(stream.scan(&[&format!("cursor={}", scan.cursor()?)])?.count(), 2);
    assert_eq!(stream.find("id", &["A-1"])?.next().unwrap()?.qty, 1);
    let table = stream.query("query", &["select=sum(qty) as all", "by=sym"])?;
    assert_eq!(table.columns, ["sym", "all"]);
    assert_eq!(table.rows, [["ACME", "3"]]);

    let mut consumer = stream.consume("risk", &[])?;
    assert_eq!(consumer.by_ref().take(3).count(), 3);
    assert_eq!(consumer.finish()?, 0);
    let mut consumer = stream.consume("risk", &[])?;
    let nothing = consumer.read(&mut [Order::default()], Some(Duration::from_millis(20)));
    assert_eq!(nothing.unwrap_err().code, Code::TIMEOUT);
    let waiting = std::thread::spawn(|| consumer.map(|row| row.is_err()).collect::<Vec<_>>());
    stream.close()?;
    assert_eq!(waiting.join().unwrap(), [true]);
    Ok(())
}

#[test]
fn sets() -> Result<()> {
    let set = open("sets")?.ensure::<Order>("set", &["partitions=3", "key=qty"])?;
    let mut rows = orders(&set, 30)?;
    let producer = set.producer("", &[])?;
    assert_eq!(producer.wait(producer.send(&rows)?, None)?.len(), 3);
    let mut partitions = [9; 5];
    assert_eq!(set.scan(&[])?.read_with_partitions(&mut rows, &mut partitions, None)?, 5);
    assert_eq!(set.route(&rows[4])?, u64::from(partitions[4]));
    Ok(())
}

struct AppendsLast(Stream<Order>);

impl Drop for AppendsLast {
    fn drop(&mut self) {
        for _ in 0..20 {
            self.0.append(&orders(&self.0, 1000).unwrap()).unwrap();
            self.0.query("query", &["select=count()", "by=id"]).unwrap();
        }
    }
}

/// By then the thread has no signal stack.
#[test]
fn calls_from_a_threads_destructor() -> Result<()> {
    thread_local!(static LAST: RefCell<Option<AppendsLast>> = const { RefCell::new(None) });
    let stream = open("destructor")?.ensure::<Order>("orders", &["durability=os"])?;
    let own = stream.clone();
    let thread = std::thread::spawn(move || {
        own.sync().unwrap();
        LAST.set(Some(AppendsLast(own)));
    });
    thread.join().unwrap();
    assert_eq!(stream.scan(&[])?.count(), 20_000);
    Ok(())
}

fn recurse(depth: u64) -> u64 {
    let frame = std::hint::black_box([depth; 100]);
    match depth {
        u64::MAX => 0,
        _ => recurse(depth + 1) + frame[1],
    }
}

#[test]
fn stack_overflow_keeps_its_message() -> Result<()> {
    if std::env::var_os("OVERFLOW").is_some() {
        open("overflow")?.ensure::<Order>("orders", &[])?.sync()?;
        recurse(0);
    }
    let mut again = Command::new(std::env::current_exe().unwrap());
    again.arg("stack_overflow").env("OVERFLOW", "1");
    let output = again.current_dir(env!("CARGO_TARGET_TMPDIR")).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("has overflowed its stack"), "{said}");
    Ok(())
}
