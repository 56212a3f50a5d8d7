/**
 * The client for Ledger servers and clusters. Start with {@link com.example.ledger.Ledger}.
 *
 * <p>A value or an argument that is invalid gives an {@link java.lang.IllegalArgumentException}. All other failures are
 * a {@link com.example.ledger.LedgerException}. Every call that waits ends when its thread is interrupted, and none
 * pins a virtual thread. Warnings go to the {@link java.lang.System.Logger} with this package's name.
 *
 * <p>The classes that are not public form three layers, each of which knows only those before it:
 *
 * <ol>
 *   <li>{@code Link}, {@code Connection} and {@code Call} move frames on one socket, and fail with it.
 *   <li>{@code Session}, {@code Retry} and {@code Nodes} replace a connection, and choose its node.
 *   <li>{@code Pipeline} and {@code Sender} append, and {@code Scanner} and {@code Subscription} read. Each has a
 *       session, and keeps what it needs to continue on the next connection.
 * </ol>
 *
 * <p>The thread that needs a response reads the socket itself, because a handover would take as long as the round trip.
 * One thread for each client tends the connections that nobody is reading.
 */
package com.example.ledger;
