// A client without dependencies, written from docs/wire.md. It needs Java 17, and a server on this machine, because
// it does not use TLS. Put the token in LEDGER_TOKEN.
//
//     ledgerctl create ledger://127.0.0.1:7481/trades --field px:i64:2 --field qty:u32
//     java Trades.java 7481 append 1 2026-10-12T09:30:00Z,187.25,100 2026-10-12T09:30:01Z,187.30,5
//     java Trades.java 7481 tail 0
//
// The number after "append" is the batch number: 1, 2, 3 and so on. If a run fails, repeat it with the same number
// and records. The batch is stored once, whether or not the first run had stored it.
//
// The tail stops at any error, including a gap. It does not reconnect: docs/wire.md says what that takes.

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32;

public final class Trades {
    // Frame types.
    static final int HELLO = 1, WELCOME = 2, OPEN = 3, OPENED = 4, APPEND = 5, APPENDED = 6, TAIL = 9, RECORDS = 10,
        GRANT = 13, PING = 14, PONG = 15, GO_AWAY = 16, ERROR = 17, FIRST_IGNORED = 128;
    static final int HEADER_SIZE = 16, BODY_MAX = 8 << 20, TAKE_OVER = 1, DUPLICATE = 1;
    static final long ANY = -1; // all bits set

    // The producer's ID is the same in every run, so that the server recognizes a repeated batch.
    static final byte[] PRODUCER = "java-trades-0001".getBytes(UTF_8);
    static final String STREAM = "trades";
    static final String SCHEMA = """
        {"unit":"ns","fields":[{"name":"px","kind":"i64","scale":2},{"name":"qty","kind":"u32"}]}""";
    static final int RECORD_SIZE = 32; // seq 8, ts 8, px 8, qty 4, padding 4

    private final Socket socket;
    private final DataInputStream in;
    private long request;

    Trades(Socket socket, String token) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(15_000); // an idle server sends Ping every 5 s
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        byte[] secret = token.getBytes(UTF_8);
        ByteBuffer hello = buffer(10 + secret.length).put("OXLW".getBytes(UTF_8));
        hello.putShort((short) 1).putShort((short) 1).putShort((short) secret.length).put(secret);
        send(HELLO, 0, hello);
        receive(WELCOME);
    }

    /** Returns a handle. A writer takes the producer over, which fences an earlier run that still lives. */
    int open(boolean writer) throws IOException {
        byte[] instance = new byte[16];
        if (writer) {
            new SecureRandom().nextBytes(instance);
        }
        byte[] name = STREAM.getBytes(UTF_8);
        ByteBuffer open = buffer(36 + name.length).put(writer ? PRODUCER : new byte[16]).put(instance);
        send(OPEN, ++request, open.putInt(writer ? TAKE_OVER : 0).put(name));
        ByteBuffer opened = receive(OPENED);
        // Records are plain bytes, so another schema of the same size would be misread without any error.
        String schema = text(opened, 72).replaceAll("\\s", "");
        if (!schema.equals(SCHEMA)) {
            throw new IOException(STREAM + " has another schema: " + schema);
        }
        return opened.getInt(0);
    }

    void append(long batch, List<String> trades) throws IOException {
        if (batch < 1) {
            throw new IllegalArgumentException("batch numbers start at 1"); // 0 would turn idempotence off
        }
        ByteBuffer append = buffer(40 + trades.size() * RECORD_SIZE).position(40);
        for (String trade : trades) {
            encode(trade, append);
        }
        append.putInt(4, open(true)).putLong(8, batch).putLong(16, ANY).putInt(24, trades.size());
        send(APPEND, ++request, append);
        ByteBuffer appended = receive(APPENDED);
        String outcome = (appended.getInt(20) & DUPLICATE) == 0 ? "stored" : "already stored";
        System.out.println(outcome + ": " + appended.getInt(16) + " records from seq " + appended.getLong(0));
    }

    /** Adds one record. A value that does not fit exactly is an exception. */
    static void encode(String trade, ByteBuffer to) {
        String[] values = trade.split(",", -1);
        if (values.length != 3) {
            throw new IllegalArgumentException("expected TIME,PRICE,QUANTITY, got " + trade);
        }
        to.putLong(0); // the server assigns seq
        to.putLong(Duration.between(Instant.EPOCH, Instant.parse(values[0])).toNanos());
        to.putLong(new BigDecimal(values[1]).movePointRight(2).longValueExact());
        to.putInt(Integer.parseUnsignedInt(values[2])).putInt(0);
    }

    void tail(long from) throws IOException {
        ByteBuffer tail = buffer(32).putInt(open(false)).putInt(0).putLong(from).putLong(ANY).putLong(ANY);
        send(TAIL, ++request, tail);
        while (!System.out.checkError()) {
            ByteBuffer records = receive(RECORDS);
            StringBuilder lines = new StringBuilder();
            for (int at = 40; at < records.capacity(); at += RECORD_SIZE) {
                lines.append(records.getLong(at)).append(',');
                lines.append(Instant.EPOCH.plusNanos(records.getLong(at + 8))).append(',');
                lines.append(BigDecimal.valueOf(records.getLong(at + 16), 2)).append(',');
                lines.append(Integer.toUnsignedString(records.getInt(at + 24))).append('\n');
            }
            System.out.print(lines);
            // Without new credit, the server stops after 1 MiB.
            send(GRANT, request, buffer(4).putInt(HEADER_SIZE + records.capacity()));
        }
    }

    void send(int type, long id, ByteBuffer body) throws IOException {
        ByteBuffer header = buffer(HEADER_SIZE).putInt(body.capacity()).putInt(type).putLong(id);
        if (type == APPEND) {
            body.putInt(0, checksum(header, body));
        }
        ByteBuffer frame = buffer(HEADER_SIZE + body.capacity()).put(header.array()).put(body.array());
        socket.getOutputStream().write(frame.array());
    }

    /** Returns the body of the next response. Only one request is outstanding, so its ID needs no check. */
    ByteBuffer receive(int expected) throws IOException {
        while (true) {
            ByteBuffer header = read(HEADER_SIZE);
            ByteBuffer body = read(header.getInt(0));
            int type = Byte.toUnsignedInt(header.get(4));
            if (type == RECORDS && body.getInt(0) != checksum(header, body)) {
                throw new IOException("checksum mismatch");
            } else if (type == expected) {
                return body;
            } else if (type == PING) {
                send(PONG, 0, buffer(0));
            } else if (type == ERROR) {
                throw new IOException("error " + body.getShort(0) + ": " + text(body, 24));
            } else if (type != GRANT && type != GO_AWAY && type < FIRST_IGNORED) {
                throw new IOException("unexpected frame type " + type);
            }
        }
    }

    ByteBuffer read(int size) throws IOException {
        if (size < 0 || size > BODY_MAX) {
            throw new IOException("the peer does not speak Ledger's protocol");
        }
        ByteBuffer bytes = buffer(size);
        in.readFully(bytes.array());
        return bytes;
    }

    static int checksum(ByteBuffer header, ByteBuffer body) {
        CRC32 crc = new CRC32();
        crc.update(header.array());
        crc.update(body.array(), 4, body.capacity() - 4);
        return (int) crc.getValue();
    }

    static ByteBuffer buffer(int size) {
        return ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    }

    static String text(ByteBuffer body, int offset) {
        return new String(body.array(), offset, body.capacity() - offset, UTF_8);
    }

    public static void main(String[] args) throws IOException {
        boolean append = args.length > 3 && args[1].equals("append");
        boolean tail = args.length == 3 && args[1].equals("tail");
        if (!append && !tail) {
            System.err.println("usage: Trades PORT append BATCH TIME,PRICE,QUANTITY... | Trades PORT tail SEQ");
            System.exit(2);
        }
        try (Socket socket = new Socket(InetAddress.getByName("127.0.0.1"), Integer.parseInt(args[0]))) {
            Trades client = new Trades(socket, System.getenv().getOrDefault("LEDGER_TOKEN", ""));
            if (append) {
                client.append(Long.parseLong(args[2]), Arrays.asList(args).subList(3, args.length));
            } else {
                client.tail(Long.parseLong(args[2]));
            }
        }
    }
}
