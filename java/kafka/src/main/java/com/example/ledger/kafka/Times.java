package com.example.ledger.kafka;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.connect.data.Schema;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the times of one field, message after message, by the rules of docs/reference/values.md. */
final class Times {
    static final Map<String, TimeUnit> UNITS =
            Map.of("s", SECONDS, "ms", MILLISECONDS, "us", MICROSECONDS, "ns", NANOSECONDS);

    private static final Logger LOG = LoggerFactory.getLogger(Times.class);
    private static final long YEAR_1980 = 315_532_800L;

    // From 2000 up to 2100, in seconds. No number is in that range in two units.
    private static final long PLAUSIBLE_BEGIN = 946_684_800L;
    private static final long PLAUSIBLE_END = 4_102_444_800L;
    private static final List<TimeUnit> DETECTED = List.of(NANOSECONDS, MICROSECONDS, MILLISECONDS, SECONDS);
    /** A smaller number has too few digits for a date and a time of day. */
    private static final long COMPACT_BEGIN = 19_900_101_000_000L;

    private static final Map<String, TimeUnit> LOGICAL_TYPES = Map.of("io.debezium.time.Date", DAYS,
            "io.debezium.time.Timestamp", MILLISECONDS, "io.debezium.time.MicroTimestamp", MICROSECONDS,
            "io.debezium.time.NanoTimestamp", NANOSECONDS, "timestamp-millis", MILLISECONDS,
            "timestamp-micros", MICROSECONDS, "timestamp-nanos", NANOSECONDS);
    private static final List<String> TIMES_OF_DAY = List.of("io.debezium.time.Time", "io.debezium.time.MicroTime",
            "io.debezium.time.NanoTime", "org.apache.kafka.connect.data.Time");

    private static final Pattern COUNT = Pattern.compile("([-+]?\\d{1,30}(?:\\.\\d{1,30})?)([mun]?s)?");
    private static final Pattern ZONED =
            Pattern.compile("(\\d{4}-\\d\\d-\\d\\d)[T ]([\\d:.,]+) ?(?:Z|UTC|GMT|([-+][\\d:]+))");
    private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");
    private static final Pattern FIX = Pattern.compile("(\\d{4})(\\d\\d)(\\d\\d)-([\\d:.]+)");
    private static final Pattern COMPACT =
            Pattern.compile("(199\\d|20\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)(\\d*)");

    /** A count that is in the stream's unit, whatever its size. */
    record Stored(long count) {}

    private final TimeUnit stream;
    private final Times ts; // null for ts itself
    private long last; // the last number whose size has shown its unit, or 0
    private boolean warned;

    Times(TimeUnit stream, Times ts) {
        this.stream = stream;
        this.ts = ts;
    }

    /** Returns the unit that a schema gives its numbers, or null. The source's structs name it in a parameter. */
    static TimeUnit unitOf(Schema schema) {
        String name = String.valueOf(schema.name());
        if (TIMES_OF_DAY.contains(name)) {
            throw new IllegalArgumentException(name + " is a time of day without a date");
        }
        String named = schema.parameters() == null ? null : schema.parameters().get(Structs.UNIT);
        return named == null ? LOGICAL_TYPES.get(name) : TimeUnit.valueOf(named.toUpperCase(Locale.ROOT));
    }

    /**
     * Returns an Instant, or a Long in the stream's unit. A value of another type is left for the batch to refuse.
     * Unless a unit is stated, the size of a number decides.
     */
    @SuppressWarnings("JavaUtilDate") // Connect's Timestamp
    Object read(Object value, TimeUnit stated) {
        try {
            if (value instanceof Stored stored) {
                return stored.count;
            }
            if (value instanceof Date date) {
                return date.toInstant();
            }
            if (value instanceof Long || value instanceof Integer) {
                return count(((Number) value).longValue(), stated);
            }
            boolean isExact = value instanceof String || value instanceof BigDecimal;
            return isExact ? parse(value.toString(), stated) : value;
        } catch (ArithmeticException | DateTimeException e) {
            throw new IllegalArgumentException(
                    "it takes a Unix time, or a time such as 2026-10-12T09:30:00Z with its zone: " + e.getMessage(), e);
        }
    }

    private Object parse(String text, TimeUnit stated) {
        Matcher m = COUNT.matcher(text);
        if (m.matches()) {
            BigDecimal number = new BigDecimal(m.group(1));
            TimeUnit unit = m.group(2) == null ? stated : UNITS.get(m.group(2));
            if (number.scale() == 0) {
                return count(number.longValueExact(), unit);
            }
            unit = unit == null ? detect(number.toBigInteger().longValueExact()) : unit;
            if (unit == null) {
                throw new DateTimeException(text + " needs " + SinkSettings.TIME_UNIT);
            }
            return count(number.multiply(BigDecimal.valueOf(unit.toNanos(1))).longValueExact(), NANOSECONDS);
        }
        if (m.usePattern(DATE).matches()) {
            return LocalDate.parse(text).atStartOfDay().toInstant(ZoneOffset.UTC);
        }
        if (m.usePattern(ZONED).matches()) {
            ZoneOffset zone = m.group(3) == null ? ZoneOffset.UTC : ZoneOffset.of(m.group(3));
            return LocalDateTime.parse(m.group(1) + "T" + m.group(2).replace(',', '.')).toInstant(zone);
        }
        return OffsetDateTime.parse(m.usePattern(FIX).matches() ? m.replaceFirst("$1-$2-$3T$4Z") : text).toInstant();
    }

    private Object count(long count, TimeUnit stated) {
        TimeUnit unit = stated == null ? detect(count) : stated;
        if (unit == null) {
            Instant time = count >= COMPACT_BEGIN ? compact(count) : null;
            return time == null ? count(count, unitOfImplausible(count)) : time;
        }
        if (stated == null) {
            last = count;
        }
        if (unit == stream || count == 0) {
            return count;
        }
        return Instant.EPOCH.plus(count, unit.toChronoUnit());
    }

    /** A task may start at any message. So without an earlier time, ts must not suggest another unit. */
    private TimeUnit unitOfImplausible(long count) {
        if (isNearLast(count)) {
            return detect(last);
        }
        if (ts != null && ts.isNearLast(count) && detect(ts.last) != stream) {
            throw new DateTimeException(count + " needs " + SinkSettings.TIME_UNIT);
        }
        if (!warned && mayBeDistantDate(count)) {
            warned = true;
            LOG.warn("the time {} is read in {}, the stream's unit, so it is before 1980. If it has another, set {}",
                    count, stream, SinkSettings.TIME_UNIT);
        }
        return stream;
    }

    /** As for append. ts often counts from midnight, so there only the size of milliseconds is suspect. */
    boolean mayBeDistantDate(long count) {
        int digits = Long.toString(count).length();
        boolean isSuspect = ts == null ? digits == 13 : digits >= 9;
        return isSuspect && count > 0 && stream.toSeconds(count) < YEAR_1980;
    }

    private boolean isNearLast(long count) {
        return last != 0 && Math.abs(Long.toString(count).length() - Long.toString(last).length()) <= 1;
    }

    private static TimeUnit detect(long count) {
        for (TimeUnit unit : DETECTED) {
            long seconds = unit.toSeconds(count);
            if (seconds >= PLAUSIBLE_BEGIN && seconds < PLAUSIBLE_END) {
                return unit;
            }
        }
        return null;
    }

    /** Reads digits such as 20261012093000 as a time in UTC. It returns null for any others. */
    private static Instant compact(long count) {
        Matcher m = COMPACT.matcher(Long.toString(count));
        if (!m.matches()) {
            return null;
        }
        try {
            return OffsetDateTime.parse(m.replaceFirst("$1-$2-$3T$4:$5:$6.$7") + "0Z").toInstant();
        } catch (DateTimeException noDate) {
            return null;
        }
    }
}
