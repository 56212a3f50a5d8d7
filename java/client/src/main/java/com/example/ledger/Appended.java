package com.example.ledger;

/**
 * The records of a batch that one partition has stored.
 *
 * @param partition the partition's index, or 0 for a plain stream
 * @param first the sequence number of the first record
 * @param count the number of records
 */
public record Appended(int partition, long first, int count) {}
