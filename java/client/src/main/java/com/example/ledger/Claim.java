package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;

/** A producer's identity, and what it tells the server each time it opens a handle. One thread at a time may use it. */
final class Claim {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final byte[] URL_NAMESPACE = HexFormat.of().parseHex("6ba7b8119dad11d180b400c04fd430c8");

    final Target target;

    private final byte[] producer;
    private final byte[] instance;
    private final ProducerOptions options;
    private final boolean anonymous;
    private boolean takesOver; // until an Open has succeeded, so that a fenced producer never takes its name back
    private boolean declaresNew;
    private boolean opened;

    // The producer itself checks the unique keys of the records before known, which counts in a lineage.
    private long known;
    private long lineage;

    private Claim(Target target, byte[] producer, byte[] instance, ProducerOptions options, boolean anonymous) {
        this.anonymous = anonymous;
        declaresNew = anonymous;
        this.target = target;
        this.producer = producer;
        this.instance = instance;
        this.options = options;
        takesOver = options.takeover;
    }

    static Claim named(Target target, String name, ProducerOptions options) {
        return new Claim(target, idOf(name), randomId(), options, false);
    }

    /** The inverted ID as the instance tells the server that nobody will take the producer over. */
    static Claim anonymous(Target target) {
        byte[] producer = randomId();
        byte[] instance = producer.clone();
        for (int i = 0; i < instance.length; i++) {
            instance[i] = (byte) ~instance[i];
        }
        return new Claim(target, producer, instance, new ProducerOptions(), true);
    }

    private static byte[] randomId() {
        byte[] id = new byte[16];
        RANDOM.nextBytes(id);
        return id;
    }

    /** Returns a name's own 32 digits, or else its version 5 UUID. Streams store the result. */
    static byte[] idOf(String name) {
        String digits = name.replace("-", "");
        if (name.isEmpty() || digits.matches("0{32}")) {
            throw new IllegalArgumentException(Texts.quote(name) + " cannot be the name of a producer");
        }
        if (digits.matches("[0-9a-fA-F]{32}")) {
            return HexFormat.of().parseHex(digits);
        }
        try {
            MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
            sha1.update(URL_NAMESPACE);
            sha1.update("ledger:producer:".getBytes(StandardCharsets.US_ASCII));
            byte[] id = Arrays.copyOf(sha1.digest(Texts.utf8(name)), 16);
            id[6] = (byte) ((id[6] & 0x0f) | 0x50); // the version
            id[8] = (byte) ((id[8] & 0x3f) | 0x80); // the variant
            return id;
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JVM has SHA-1", e);
        }
    }

    boolean isAnonymous() {
        return anonymous;
    }

    boolean wasOpened() {
        return opened;
    }

    /** Opens a handle. untouched says that no batch of the producer can be stored. */
    Target.Handle open(Connection c, boolean untouched) {
        int flags = (takesOver ? Wire.TAKEOVER : 0) | (declaresNew && untouched ? Wire.NEW_PRODUCER : 0);
        Target.Handle handle = target.openHandle(c, producer, instance, flags);
        takesOver = false;
        if (handle.readOnly()) {
            throw new LedgerException(Reason.ACCESS,
                    "cannot append to " + target.name + ": the server is read-only, or the role append is missing");
        }
        if (!opened) {
            known = handle.published();
        } else if (handle.lineage() != lineage) { // other records may have the numbers of those that were checked
            known = 0;
        }
        lineage = handle.lineage();
        if (!options.unique.isEmpty()) {
            Bytes body = new Bytes().addInt(handle.number()).addInt(options.allowGaps ? 1 : 0).addLong(known)
                    .addLong(options.windowIn(target.schema)).add(String.join(",", options.unique));
            c.ask(Wire.UNIQUE, body, Wire.UNIQUE);
        }
        c.begin(Wire.NUMBERS, 0).addInt(handle.number()).add(target.version.strings().numbers);
        c.finish();
        opened = true;
        return handle;
    }

    void noteStored(long first, long end) {
        if (first == known) {
            known = end;
        }
    }

    /**
     * Reports whether the next Open can answer the refusal of a forgotten name. An Open that declares a name new does
     * not register its instance for a later takeover, so a named producer waits for that refusal.
     */
    boolean declareNew() {
        boolean helps = options.newName && !declaresNew;
        declaresNew = true;
        return helps;
    }
}
