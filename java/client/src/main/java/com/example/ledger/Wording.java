package com.example.ledger;

import java.lang.System.Logger.Level;
import java.util.Locale;
import java.util.regex.Pattern;

/** The server's messages, with the names that parameters have in Java. */
enum Wording {
    /** Names the methods of {@link Scan} and {@link StreamOptions}. */
    METHODS,
    /** Names the keys of a query's arguments. */
    ARGUMENTS;

    private static final Pattern NEXT_WORD = Pattern.compile("_(.)");

    /** Returns the text of a failure or a note. It is in a member if it has no parts. */
    String text(Json item, String member) {
        if (!item.get("parts").exists()) {
            return item.get(member).text();
        }
        StringBuilder out = new StringBuilder();
        for (Json part : item.get("parts").items()) {
            out.append(part.get("param").exists() ? name(part) : part.get("text").text());
        }
        return out.toString();
    }

    private String name(Json part) {
        String param = part.get("param").text();
        String value = part.get("value").exists() ? part.get("value").text() : "";
        if (this == ARGUMENTS) {
            return value.isEmpty() ? param : param + "=" + value;
        }
        if (param.equals("amendments")) {
            return value.equals("ignore") ? "ignoreAmendments()" : "net()";
        }
        return NEXT_WORD.matcher(param).replaceAll(m -> m.group(1).toUpperCase(Locale.ROOT)) + "()";
    }

    Note note(Json event) {
        Json kind = event.get("kind");
        Json severity = event.get("severity");
        return new Note(
                text(event, "note"), kind.exists() ? kind.text() : "", severity.exists() ? severity.text() : "warning");
    }

    void log(String stream, Json event) {
        Note note = note(event);
        Level level = note.severity().equals("info") ? Level.INFO : Level.WARNING;
        Nodes.LOG.log(level, "{0}: {1}", stream, note.text(), note);
    }
}
