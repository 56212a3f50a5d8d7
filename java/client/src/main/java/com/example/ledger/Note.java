package com.example.ledger;

/**
 * A remark of the server on a query or scan. The client logs each note, and passes this object as the third parameter
 * of the log message.
 *
 * @param text the remark, which a later release may reword
 * @param kind what it is about, such as unknown_string: see docs/spec/wire.md.
 * @param severity warning or info
 */
public record Note(String text, String kind, String severity) {}
