package com.example.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.text.Normalizer;
import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The rules that IDs and dictionary strings share with the other clients. */
final class Texts {
    private static final String DIGITS = "([0-9a-f]{32}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})";
    private static final Pattern UUID_TEXT =
            Pattern.compile("(?:urn:uuid:)?" + DIGITS + "|\\{" + DIGITS + "}", Pattern.CASE_INSENSITIVE);

    private Texts() {}

    /** Refuses half of a surrogate pair, which String.getBytes would turn into a question mark. */
    static byte[] utf8(String text) {
        if (text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
            throw new IllegalArgumentException(quote(text) + " is not valid Unicode");
        }
        return text.getBytes(UTF_8);
    }

    /** Returns the form in which text is stored, so that equal text has equal bytes. */
    static String composed(String text) {
        return isPrintableAscii(text) ? text : Normalizer.normalize(text, Normalizer.Form.NFC);
    }

    static boolean isPrintableAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
                return false;
            }
        }
        return true;
    }

    /** Returns the stored bytes of text, or refuses it. */
    static byte[] stored(String text, int limit) {
        if (text.chars().anyMatch(Texts::isControl)) {
            throw new IllegalArgumentException(quote(text) + " has a control character");
        }
        byte[] bytes = utf8(composed(text));
        if (bytes.length > limit) {
            throw new IllegalArgumentException(
                    quote(text) + " has " + bytes.length + " bytes, and the limit is " + limit);
        }
        return bytes;
    }

    private static boolean isControl(int c) {
        return c < ' ' || c == 0x7f;
    }

    /** Returns the text of bytes that a program may have stored unchecked. Those that are no text appear as \xNN. */
    static String escaped(byte[] stored) {
        CharsetDecoder decoder = UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(stored);
        CharBuffer decoded = CharBuffer.allocate(stored.length);
        StringBuilder text = new StringBuilder();
        while (in.hasRemaining()) {
            boolean malformed = decoder.decode(in, decoded.clear(), true).isError();
            decoded.flip().chars().forEach(c -> text.append(isControl(c) ? escape(c) : Character.toString(c)));
            if (malformed) {
                text.append(escape(in.get()));
            }
        }
        return text.toString();
    }

    private static String escape(int value) {
        return "\\x" + HexFormat.of().toHexDigits((byte) value);
    }

    /** Is stricter than UUID.fromString, which takes 1-2-3-4-5 and cuts groups that are too long. */
    static UUID parseUuid(String text) {
        Matcher matcher = UUID_TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    quote(text) + " is not a UUID such as 123e4567-e89b-12d3-a456-426614174000");
        }
        String digits = matcher.group(matcher.start(1) >= 0 ? 1 : 2).replace("-", "");
        return new UUID(HexFormat.fromHexDigitsToLong(digits, 0, 16), HexFormat.fromHexDigitsToLong(digits, 16, 32));
    }

    /** Returns the start of a value, for a message. */
    static String quote(Object value) {
        String text = String.valueOf(value);
        return '"' + (text.length() > 80 ? text.substring(0, 80) + "..." : text) + '"';
    }
}
