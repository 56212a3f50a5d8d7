//! The crate on directories. The tests in C have the rules of each call.

use ledger::{Code, Fate, Id, Result, Store, Stream};
use ledger::{ConsumerOptions, Durability, ProducerOptions, QueryOptions, ScanOptions, Side, StreamOptions};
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
    stream.declare("sym", &["BOLT", "ACME"])?;
    assert_eq!(stream.declare("qty", &["BOLT"]).unwrap_err().code, Code::ARGUMENT);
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

#[forbid(unsafe_code)]
mod safe {
    #[repr(C)]
    #[derive(Clone, Copy, Default, ledger::Row)]
    pub(crate) struct Fill {
        pub seq: u64,
        pub ts: i64,
        #[ledger(scale = 2, name = "px")]
        pub(crate) price: i64,
        pub r#ref: ::ledger::Id<8>,
        pub side: ledger::Side,
    }
}

#[test]
fn derived_rows_and_typed_options() -> Result<()> {
    let second = Duration::from_secs(1);
    let settings = StreamOptions::new().durability(Durability::Os).sync_every(second).capacity(1000).write(true);
    let fills = open("derived")?.ensure_with::<safe::Fill>("fills", settings)?;
    let fill = |n: u8| {
        Ok(safe::Fill { seq: 0, ts: n.into(), price: n.into(), r#ref: Id::new(&n.to_string())?, side: Side(n) })
    };
    let rows = (0..=255).map(fill).collect::<Result<Vec<_>>>()?;
    let gateway = fills.producer_with("gateway", ProducerOptions::new().takeover(true).unique("ref").window(second))?;
    gateway.wait(gateway.send(&rows)?, None)?;
    assert_eq!(gateway.send(&rows[255..]).unwrap_err().code, Code::DUPLICATE);

    let sides = |options| fills.scan_with(options)?.map(|row| Ok(row?.side.0)).collect::<Result<Vec<_>>>();
    assert_eq!(sides(ScanOptions::new())?, Vec::from_iter(0..=255));
    assert_eq!(sides(ScanOptions::new().filter("side == ? || px > ?", &[&Side::SELL.0, &"2.54"]))?, [1, 255]);
    assert_eq!(sides(ScanOptions::new().filter("side == ?", &[&Side(77)]))?, [77]);
    assert_eq!(sides(ScanOptions::new().from(3).to(9).reverse(true).limit(2))?, [8, 7]);
    assert_eq!(sides(ScanOptions::new().since(3).until(5))?, [3, 4]);
    assert_eq!(fills.consume_with("risk", ConsumerOptions::new().from(2))?.next().unwrap()?.side, Side::NONE);
    let sum = QueryOptions::new().select("sum(px)").filter("seq < ?", &[&4]);
    assert_eq!(fills.query_with("query", sum)?.rows, [["0.06"]]);
    Ok(())
}

#[test]
fn members_as_parameters() -> Result<()> {
    let db = open("members")?;
    let stream = db.ensure::<AwkwardRow>("awkward", &[])?;
    for (n, (symbol, self_)) in [("", 0), ("ACME", -50), ("BOLT", -10000)].into_iter().enumerate() {
        let (unix, ref_) = (stream.symbol("unix", symbol)?, ledger::Uuid([n as u8; 16]));
        stream.append(&[AwkwardRow { unix, self_, ref_, ..Default::default() }])?;
    }
    let select = |condition, value: &dyn std::fmt::Display| {
        stream.scan_with(ScanOptions::new().filter(condition, &[value]))?.collect::<Result<Vec<_>>>()
    };
    for row in stream.scan(&[])? {
        let row = row?;
        assert_eq!(select("unix == ?", &row.unix)?, [row]);
        assert_eq!(select("unix == ?", &row.unix.to_string())?, []);
        assert_eq!(select("ref == ?", &row.ref_)?, [row]);
        assert_eq!(select("self == ?", &ledger::Scaled { steps: row.self_.into(), scale: 3 })?, [row]);
    }
    assert_eq!(select("self == ?", &"-10")?, select("self == ?", &-10.0)?);
    assert!(db.notes()?.iter().all(|note| note.contains("has no string")));
    assert_eq!(select("self == ?", &-10).unwrap_err().code, Code::ARGUMENT);

    let unix = stream.symbol("unix", "700")?;
    stream.append(&[AwkwardRow { unix, ..Default::default() }])?;
    assert_eq!(select("unix == ?", &unix).unwrap_err().code, Code::ARGUMENT);
    assert_eq!(select("unix == ?", &700)?[0].unix, unix);
    Ok(())
}

#[test]
fn padding_is_no_part_of_an_id() -> Result<()> {
    #[repr(C)]
    #[derive(Clone, Copy, Debug, Default)]
    struct Short<const N: usize> {
        seq: u64,
        ts: i64,
        id: Id<N>,
    }
    // SAFETY: each field takes any bytes.
    unsafe impl<const N: usize> ledger::Row for Short<N> {
        const UNIT: &'static str = "ns";
        const FIELDS: &'static [ledger::Field] =
            &[ledger::field!(seq, "seq", "u64"), ledger::field!(ts, "ts", "i64"), ledger::field!(id, "id", "char24")];
    }
    let db = open("padding")?;
    let (short, whole) = (db.ensure::<Short<20>>("orders", &[])?, db.ensure::<Short<24>>("orders", &[])?);
    let (fitting, long) = ("20261012-DESK7-ORDER", "20261012-DESK7-ORDER0001");
    let rows = [Short { seq: 0, ts: 1, id: Id::new(long)? }; 2];
    // SAFETY: the layouts are equal. The end of each ID becomes padding that is not zero.
    let dirty = unsafe { &*std::ptr::from_ref(&rows).cast::<[Short<20>; 2]>() };
    assert_eq!(short.get(&dirty[0], "id")?, fitting);
    assert_eq!(short.set(&mut Short::default(), "id", long).unwrap_err().code, Code::MISMATCH);
    short.append(dirty)?;
    let producer = short.producer("gateway", &[])?;
    producer.wait(producer.send(dirty)?, None)?;
    assert_eq!(producer.last()?.unwrap().id.text(), fitting);
    assert_eq!(short.find("id", &[fitting])?.collect::<Result<Vec<_>>>()?.len(), 4);

    whole.append(&rows)?;
    let mut consumer = short.consume("risk", &["from=4"])?;
    assert_eq!(consumer.next().unwrap().unwrap_err().code, Code::MISMATCH);
    assert!(consumer.finish().is_err());
    assert_eq!(whole.consume("risk", &["from=4"])?.next().unwrap()?.seq, 4);
    Ok(())
}

/// The crate links the loader statically, and its wrappers must still take the place of the C library's.
#[test]
fn late_handler_has_its_threads_stack() -> Result<()> {
    unsafe extern "C" {
        fn signal(number: i32, handler: extern "C" fn(i32)) -> usize;
        fn raise(number: i32) -> i32;
    }
    extern "C" fn report(_: i32) {
        std::hint::black_box(&mut [0u8; 1 << 20]);
    }
    const SIGUSR1: i32 = 10;
    open("handler")?;
    // SAFETY: the handler touches only its stack. The signal stack that Rust gives a thread would overflow.
    let raising = std::thread::Builder::new().stack_size(2 << 20).spawn(|| unsafe {
        signal(SIGUSR1, report);
        raise(SIGUSR1)
    });
    assert_eq!(raising.unwrap().join().unwrap(), 0);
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
