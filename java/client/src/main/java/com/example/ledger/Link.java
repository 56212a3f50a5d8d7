package com.example.ledger;

import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/**
 * A socket that never blocks, because an interrupt would close a blocking channel under its other users. Any thread may
 * wake or close it.
 */
class Link extends Transport {
    /** The most bytes in one system call. The JDK copies them through a buffer that it keeps for each thread. */
    static final int CHUNK = 128 << 10;

    private final SocketChannel channel;
    private final Selector selector;
    private SelectionKey key;
    private boolean blocked; // the last write has left bytes over

    Link(Address address) throws IOException {
        channel = address.isUnix() ? SocketChannel.open(StandardProtocolFamily.UNIX) : SocketChannel.open();
        try {
            selector = Selector.open();
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    @Override
    final void connect(Address address, long deadline) throws IOException {
        channel.configureBlocking(false);
        if (!address.isUnix()) {
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        }
        boolean connected = channel.connect(address.resolve());
        while (!connected) {
            if (Waits.left(deadline) <= 0) {
                throw new SocketTimeoutException("connecting has timed out");
            }
            await(SelectionKey.OP_CONNECT, Waits.left(deadline));
            connected = channel.finishConnect();
        }
    }

    @Override
    boolean read(Bytes in) throws IOException {
        int count = channel.read(in.room(CHUNK));
        if (count < 0) {
            throw new EOFException("the server has closed the connection");
        }
        in.extend(count);
        return count > 0;
    }

    @Override
    void write(Bytes out) throws IOException {
        blocked = false;
        while (out.size() > 0 && !blocked) {
            int offered = Math.min(out.size(), CHUNK);
            int taken = channel.write(out.view(0, offered));
            out.skip(taken);
            blocked = taken < offered;
        }
    }

    @Override
    final void await(long span) throws IOException {
        await(blocked ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_READ, span);
    }

    private void await(int operations, long span) throws IOException {
        long millis = Math.max(1, span / Waits.MILLISECOND);
        try {
            if (key == null) {
                key = channel.register(selector, operations);
            }
            key.interestOps(operations);
            selector.select(_ -> {}, millis);
        } catch (CancelledKeyException | ClosedSelectorException _) {
            throw new ClosedChannelException();
        }
        Waits.checkInterrupt();
    }

    @Override
    final void wake() {
        selector.wakeup();
    }

    @Override
    public final void close() throws IOException {
        try {
            selector.close();
        } finally {
            channel.close();
        }
    }
}
