package com.example.ledger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The parsers and printers. */
class TextTest {
    private static final String CURSOR = "[{\"next\":{\"Stream\":[255,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15],"
            + "\"Lineage\":18446744073709551614,\"Seq\":5,\"Session\":9223372036854775808},\"end\":9,\"horizon\":7}]";

    @Test
    void cursor() {
        Cursor cursor = Cursor.parse(CURSOR);
        assertEquals(CURSOR, cursor.toString());
        assertEquals(List.of(5L, 9L), List.of(cursor.next(0), cursor.end(0)));
        for (String text : List.of("", "[]", "{}", "[{}]", CURSOR + "]", CURSOR.replace(":5,", ":5.5,"),
                CURSOR.replace(":5,", ":1e99999999,"), CURSOR.replace("\"Seq\"", "\"seq\""), "[".repeat(100_000))) {
            assertThrows(IllegalArgumentException.class, () -> Cursor.parse(text));
        }
    }

    @Test
    void damagedCursorsAreRefusedOrParsed() {
        Random random = new Random(1);
        String alphabet = "[]{},:\"\\u-e.09 tn";
        int refused = 0;
        for (int i = 0; i < 5000; i++) {
            StringBuilder text = new StringBuilder(CURSOR);
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(4), "" + alphabet.charAt(random.nextInt(alphabet.length())));
            try {
                Cursor cursor = Cursor.parse(text.toString());
                assertEquals(cursor, Cursor.parse(cursor.toString()));
            } catch (IllegalArgumentException e) {
                refused++;
            }
        }
        assertTrue(refused > 2500, "refused " + refused);
    }

    @Test
    void jsonKeepsEveryCharacter() {
        StringBuilder all = new StringBuilder();
        for (int c = 0; c < 0x3000; c++) {
            all.appendCodePoint(c);
        }
        assertEquals(all.toString(), Json.parse(Json.format(all.toString())).text());
        assertEquals("\"\\/\b\f\n\r\t<", Json.parse("\"\\\"\\\\\\/\\b\\f\\n\\r\\t\\u003c\"").text());
    }

    @Test
    void conditions() {
        assertEquals("a ==  'x'  && b == '?' && c in  [1,\"it's\",x'2722'] ",
                Conditions.fill("a == ? && b == '?' && c in ?", "x", List.of(1, "it's", "'\"")));
        assertEquals(" 1000   '1970-01-01T00:00:00Z'   1000000ns ",
                Conditions.fill("? ? ?", new BigDecimal("1e3"), Instant.EPOCH, Duration.ofMillis(1)));
        assertThrows(IllegalArgumentException.class, () -> Conditions.fill("a == ?"));
        assertThrows(IllegalArgumentException.class, () -> Conditions.fill("a == '?'", 1));
        assertThrows(IllegalArgumentException.class, () -> Conditions.fill("a == ?", 0.1));
    }

    @Test
    void locations() {
        assertEquals("[a:7481, b:1, [::1]:2]", Address.parse("ledger://a,b:1,[::1]:2,a/").toString());
        assertEquals("[unix:/run/ledger]", Address.parse("ledger+unix:///run/ledger").toString());
        for (String location : List.of("", "/data", "https://a", "ledger://a/fills", "ledger://a:0", "a:65536", "a,")) {
            assertThrows(IllegalArgumentException.class, () -> Address.parse(location), location);
        }
        assertTrue(Address.parse("localhost,127.0.0.1,127.255.0.9,[::1]").stream().allMatch(Address::isLocal));
        assertFalse(Address.parse("a,127.0.0.1.a,127.0.0.256,128.0.0.1").stream().anyMatch(Address::isLocal));
    }

    @Test
    void schemas() {
        for (String text : List.of("", "s", "px:i64", "ns px", "ns px:i64:19", "ns px:i64:2:dict", "ns id:char9",
                "ns id:uuid:dict", "ns Px:u8", "ns a:u8 a:u8", "ns ts:i64")) {
            assertThrows(IllegalArgumentException.class, () -> Schema.parse(text), text);
        }
    }

    @Test
    void idsThatAreNoText() {
        assertEquals("a\\x00\\xff\u00e9\\xc3", Texts.escaped(new byte[] {'a', 0, -1, -61, -87, -61}));
    }
}
