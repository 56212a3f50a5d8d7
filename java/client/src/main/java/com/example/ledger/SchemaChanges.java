package com.example.ledger;

import java.util.Map;
import java.util.Set;

/**
 * How a version of a schema differs from the others, for a program that takes records by the names of their fields.
 *
 * @param defaults the unscaled default of each field that was added after the stream's creation
 * @param renamed maps each other name that a field has had to its name in this version
 * @param absent the names of the fields that only other versions have
 */
public record SchemaChanges(Map<String, Long> defaults, Map<String, String> renamed, Set<String> absent) {
    /** The changes of a stream that was never altered. */
    public static final SchemaChanges NONE = new SchemaChanges(Map.of(), Map.of(), Set.of());
}
