use crate::ffi::{self, List, call, call_for_text};
use crate::handle::Handle;
use crate::{Code, Error, Producer, Reader, Result, Row, padding};
use crate::{ConsumerOptions, ProducerOptions, QueryOptions, ScanOptions, StoreOptions, StreamOptions};
use std::marker::PhantomData;
use std::ptr::from_mut;
use std::slice::from_ref;
use std::sync::Arc;

/// The sequence numbers that a partition has given to its rows of a batch.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Range {
    /// That of the first row.
    pub first: u64,
    /// The one after the last row.
    pub end: u64,
    /// 0 unless the stream is a set.
    pub partition: u64,
}

/// The result of a query.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Table {
    /// Their names.
    pub columns: Vec<String>,
    /// Exact text. An empty cell has no value.
    pub rows: Vec<Vec<String>>,
    /// The warnings, if the store was opened with `notes=keep`.
    pub notes: Vec<String>,
}

/// A directory, a server or a cluster.
#[derive(Clone, Debug)]
pub struct Store(Arc<Handle>);

impl Store {
    /// Opens a location. The first call starts the engine.
    pub fn open(location: &str, options: &[&str]) -> Result<Store> {
        let (location, options) = (ffi::text(location)?, List::new(options)?);
        let raw = call(|e| unsafe { ffi::ledger_open(location.as_ptr(), options.as_ptr(), e) })?;
        Ok(Store(Handle::new(raw, None)))
    }

    /// Is [`Store::open`] with typed options.
    pub fn open_with(location: &str, options: StoreOptions) -> Result<Store> {
        Store::open(location, &options.list())
    }

    /// Opens a stream whose records are T, and first creates one that does not exist.
    pub fn ensure<T: Row>(&self, name: &str, options: &[&str]) -> Result<Stream<T>> {
        let sides: Vec<_> = T::FIELDS.iter().filter(|f| f.is_side).map(|f| f.name).collect();
        let sides_option = format!("sides={}", sides.join(","));
        let mut options = options.to_vec();
        if !sides.is_empty() {
            options.push(&sides_option);
        }
        let (name, options, unit) = (ffi::text(name)?, List::new(&options)?, ffi::text(T::UNIT)?);
        let mut texts = Vec::new();
        for f in T::FIELDS {
            texts.push((ffi::text(f.name)?, ffi::text(&f.kind())?));
        }
        let described = T::FIELDS.iter().zip(&texts).map(|(f, (name, kind))| ffi::Field {
            name: name.as_ptr(),
            kind: kind.as_ptr(),
            offset: f.offset,
            size: f.size,
            class: f.class,
        });
        let fields: Vec<_> = described.collect();
        let layout =
            ffi::Layout { unit: unit.as_ptr(), size: size_of::<T>(), fields: fields.as_ptr(), count: fields.len() };
        let raw = call(|e| unsafe { ffi::ledger_ensure(self.0.raw, name.as_ptr(), &layout, options.as_ptr(), e) })?;
        Ok(Stream(Handle::new(raw, Some(&self.0)), PhantomData))
    }

    /// Is [`Store::ensure`] with typed options.
    pub fn ensure_with<T: Row>(&self, name: &str, options: StreamOptions) -> Result<Stream<T>> {
        self.ensure(name, &options.list())
    }

    /// Takes the warnings, if the store was opened with `notes=keep`.
    pub fn notes(&self) -> Result<Vec<String>> {
        self.0.notes()
    }

    /// Closes the store now, with all that was opened through it. Their waiting calls fail with [`Code::CLOSED`].
    pub fn close(&self) -> Result<()> {
        self.0.close()
    }
}

/// A stream, a set of partitions, or one partition.
#[derive(Clone, Debug)]
pub struct Stream<T>(Arc<Handle>, PhantomData<T>);

impl<T: Row> Stream<T> {
    /// Returns the symbol of a string, in the type of its field. It is valid until the process ends.
    pub fn symbol<S: TryFrom<i64>>(&self, field: &str, text: &str) -> Result<S> {
        let (name, text) = (ffi::text(field)?, ffi::text(text)?);
        let symbol = call(|e| unsafe { ffi::ledger_symbol(self.0.raw, name.as_ptr(), text.as_ptr(), e) })?;
        S::try_from(symbol)
            .map_err(|_| Error::new(Code::VALUE, format!("the type is too small for a symbol of {field}")))
    }

    /// Stores the strings of a field now, so that no append waits for one.
    pub fn declare(&self, field: &str, texts: &[&str]) -> Result<()> {
        let (field, texts) = (ffi::text(field)?, List::new(texts)?);
        call(|e| unsafe { ffi::ledger_declare(self.0.raw, field.as_ptr(), texts.as_ptr(), e) }).map(drop)
    }

    /// Returns the string of a symbol.
    pub fn text(&self, field: &str, symbol: impl TryInto<u64>) -> Result<String> {
        let field = ffi::text(field)?;
        let symbol = symbol.try_into().unwrap_or(u64::MAX); // which is no symbol
        call_for_text(|text, size, e| unsafe { ffi::ledger_text(self.0.raw, field.as_ptr(), symbol, text, size, e) })
    }

    /// Sets a field exactly from a number such as "10.25", an ID, a UUID, or the string of a symbol.
    pub fn set(&self, row: &mut T, field: &str, text: &str) -> Result<()> {
        let mut changed = *row;
        let (raw, name, text) = (from_mut(&mut changed).cast(), ffi::text(field)?, ffi::text(text)?);
        call(|e| unsafe { ffi::ledger_set(self.0.raw, raw, size_of::<T>(), name.as_ptr(), text.as_ptr(), e) })?;
        unsafe { padding::check::<T>(raw, 1, Some(field)) }?;
        *row = changed;
        Ok(())
    }

    /// Is the inverse of [`Stream::set`].
    pub fn get(&self, row: &T, field: &str) -> Result<String> {
        let field = ffi::text(field)?;
        padding::zeroed(from_ref(row), |row| {
            call_for_text(|text, size, e| unsafe {
                ffi::ledger_get(self.0.raw, row, size_of::<T>(), field.as_ptr(), text, size, e)
            })
        })
    }

    /// Returns the partition to which a row would go now.
    pub fn route(&self, row: &T) -> Result<u64> {
        padding::zeroed(from_ref(row), |row| call(|e| unsafe { ffi::ledger_route(self.0.raw, row, size_of::<T>(), e) }))
            .map(|n| n as u64)
    }

    /// Appends a batch, and returns when it is as durable as the stream promises.
    pub fn append(&self, rows: &[T]) -> Result<Vec<Range>> {
        let room = rows.len().min(4096); // a range has a row, and a set has at most 1,000 partitions
        let mut ranges = vec![Range::default(); room];
        let width = size_of::<T>();
        let result = padding::zeroed(rows, |first| {
            call(|e| unsafe { ffi::ledger_append(self.0.raw, first, width, rows.len(), ranges.as_mut_ptr(), room, e) })
        });
        ffi::filled(result, ranges)
    }

    /// Makes all acknowledged records durable, whatever the stream's durability.
    pub fn sync(&self) -> Result<()> {
        call(|e| unsafe { ffi::ledger_sync(self.0.raw, e) }).map(drop)
    }

    /// Opens a producer, which stores batches in order and each once.
    pub fn producer(&self, name: &str, options: &[&str]) -> Result<Producer<T>> {
        let (name, options) = (ffi::text(name)?, List::new(options)?);
        let mut newest = 0;
        let raw =
            call(|e| unsafe { ffi::ledger_producer(self.0.raw, name.as_ptr(), options.as_ptr(), &mut newest, e) })?;
        Ok(Producer::new(Handle::new(raw, Some(&self.0)), newest))
    }

    /// Is [`Stream::producer`] with typed options.
    pub fn producer_with(&self, name: &str, options: ProducerOptions) -> Result<Producer<T>> {
        self.producer(name, &options.list())
    }

    /// Reads the records that exist now, or with `follow=true` also later ones.
    pub fn scan(&self, options: &[&str]) -> Result<Reader<T>> {
        let options = List::new(options)?;
        self.reader(|e| unsafe { ffi::ledger_scan(self.0.raw, options.as_ptr(), e) })
    }

    /// Is [`Stream::scan`] with typed options.
    pub fn scan_with(&self, options: ScanOptions) -> Result<Reader<T>> {
        self.scan(&options.list())
    }

    /// Follows the stream from the stored position of a name. Asking for more commits the rows before.
    pub fn consume(&self, name: &str, options: &[&str]) -> Result<Reader<T>> {
        let (name, options) = (ffi::text(name)?, List::new(options)?);
        self.reader(|e| unsafe { ffi::ledger_consume(self.0.raw, name.as_ptr(), options.as_ptr(), e) })
    }

    /// Is [`Stream::consume`] with typed options.
    pub fn consume_with(&self, name: &str, options: ConsumerOptions) -> Result<Reader<T>> {
        self.consume(name, &options.list())
    }

    /// Reads the records in which a field has one of the IDs.
    pub fn find(&self, field: &str, ids: &[&str]) -> Result<Reader<T>> {
        let (field, ids) = (ffi::text(field)?, List::new(ids)?);
        self.reader(|e| unsafe { ffi::ledger_find(self.0.raw, field.as_ptr(), ids.as_ptr(), e) })
    }

    fn reader(&self, open: impl FnOnce(*mut ffi::Error) -> i64) -> Result<Reader<T>> {
        Ok(Reader::new(Handle::new(call(open)?, Some(&self.0))))
    }

    /// Runs a query where the data is.
    pub fn query(&self, name: &str, arguments: &[&str]) -> Result<Table> {
        let (name, arguments) = (ffi::text(name)?, List::new(arguments)?);
        let (mut height, mut width) = (0, 0);
        let raw = call(|e| unsafe {
            ffi::ledger_query(self.0.raw, name.as_ptr(), arguments.as_ptr(), &mut height, &mut width, e)
        })?;
        let result = Handle::new(raw, Some(&self.0));
        let cell =
            |row, column| call_for_text(|text, size, e| unsafe { ffi::ledger_cell(raw, row, column, text, size, e) });
        let row = |index| (0..width).map(|column| cell(index, column)).collect();
        Ok(Table {
            columns: row(ffi::HEADER)?,
            rows: (0..height as i64).map(row).collect::<Result<_>>()?,
            notes: result.notes()?,
        })
    }

    /// Is [`Stream::query`] with typed options.
    pub fn query_with(&self, name: &str, options: QueryOptions) -> Result<Table> {
        self.query(name, &options.list())
    }

    /// Closes the stream now, with its producers and readers. Their waiting calls fail with [`Code::CLOSED`].
    pub fn close(&self) -> Result<()> {
        self.0.close()
    }
}
