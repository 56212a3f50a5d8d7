package com.example.ledger.kafka;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads a message that is the text of a JSON object. Connect's own converter would turn its decimals into doubles, and
 * cut its integers to 64 bits.
 */
final class JsonText {
    private static final JsonFactory JSON = new JsonFactory();
    private static final char REPLACEMENT = 0xfffd;

    /** A number with a point or an exponent. An ID keeps it as it is written. */
    record Fraction(BigDecimal number, String text) {}

    private JsonText() {}

    /**
     * Is {@link #parse(byte[])} for text that Connect has decoded. That has replaced any bytes that are not UTF-8, so
     * the replacement character is refused.
     */
    static Map<String, Object> parse(String text) {
        if (text.indexOf(REPLACEMENT) >= 0) {
            throw new IllegalArgumentException("the message has U+FFFD, which StringConverter puts for bytes that are "
                    + "not UTF-8. If it is meant, use ByteArrayConverter");
        }
        return parse(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the members of the object. Those that are objects or arrays fit no field, and are returned empty. */
    static Map<String, Object> parse(byte[] text) {
        try (JsonParser parser = JSON.createParser(text)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException("the message is not a JSON object");
            }
            Map<String, Object> members = new HashMap<>();
            for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                if (members.containsKey(name)) {
                    throw new IllegalArgumentException("the message has the field " + name + " twice");
                }
                members.put(name, nextValue(parser));
            }
            if (parser.nextToken() != null) {
                throw new IllegalArgumentException("the message continues after its JSON object");
            }
            return members;
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("the message is not JSON: " + e.getOriginalMessage(), e);
        } catch (IOException e) { // the text is in memory, so its encoding is at fault
            throw new IllegalArgumentException("the message is not JSON: " + e.getMessage(), e);
        }
    }

    private static Object nextValue(JsonParser parser) throws IOException {
        JsonToken token = parser.nextToken();
        parser.skipChildren();
        return switch (token) {
            case VALUE_STRING -> parser.getText();
            case VALUE_NUMBER_INT -> parser.getNumberValue();
            case VALUE_NUMBER_FLOAT -> new Fraction(parser.getDecimalValue(), parser.getText());
            case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
            case VALUE_NULL -> null;
            case START_ARRAY -> List.of();
            default -> Map.of();
        };
    }
}
