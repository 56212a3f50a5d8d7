-- A view of the live stream deals, which docs/sql.md creates. With LEDGER_TOKEN set, run:
--
--     duckdb -init examples/duckdb/deals.sql

-- If this fails, run "install httpfs" once.
load httpfs;

-- Otherwise DuckDB first sends a HEAD request, to see whether it can read the response in ranges. Ranges of a growing
-- stream would not fit together.
set force_download = true;

-- After a broken transfer, a retry adds the second response to the part that DuckDB has, so records appear twice.
-- Without retries the query fails, and you run it again.
set http_retries = 0;

-- getenv exists only in the duckdb program. Elsewhere, pass the token as a string.
create secret ledger (type http, scope 'http://127.0.0.1:7480/', bearer_token getenv('LEDGER_TOKEN'));

-- Without all_varchar and the casts, DuckDB guesses types from a sample: prices become doubles, and IDs that look like
-- numbers become numbers. Give each decimal the scale of its field, because a cast to a smaller scale rounds.
--
-- ts is cut to microseconds. Filter and group by ts, but join and order by ts_ns or seq.
create view deals as
select seq::ubigint as seq, ts::timestamptz as ts, epoch_ns(ts::timestamp_ns) as ts_ns,
       id, sym, px::decimal(19, 4) as px, qty::ubigint as qty
from read_csv('http://127.0.0.1:7480/api/v1/streams/deals/records?format=csv&no_escape=1',
              all_varchar = true, header = true, skip = 0, delim = ',', quote = '"', escape = '"', comment = '');
