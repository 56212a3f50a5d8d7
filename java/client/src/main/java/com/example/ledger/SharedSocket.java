package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * One connection to a server, which carries the frames of many channels. Each channel behaves like a socket of its own,
 * so producers and readers do not know that they share. It is thread safe, and ends with its last channel.
 *
 * <p>Its thread renumbers the requests, keeps them within the server's credit, and frees what a closed channel has left
 * on the server. No channel outlives the connection, so dictionary codes and locks hold as long as on a socket.
 *
 * <p>A socket of its own spares a session two handovers between threads, but a server allows 256 connections for a
 * principal, and a Kafka sink has a producer for each pair of partitions. So only a client's first 32 sessions get one.
 * Callers do not wait for a free connection, because a thread with an open reader could wait for itself.
 */
final class SharedSocket {
    /** A channel has a handle or two, and a server allows 1,024 on a connection. */
    private static final int CHANNELS_MAX = 256;

    /** An unanswered request, with the number that its channel has given it. */
    private record Request(Channel channel, long number) {}

    private final Connection connection;
    private final ReentrantLock lock = new ReentrantLock(); // guards the rest, and the channels
    private final Set<Channel> channels = new HashSet<>();
    private final Set<Channel> sending = new LinkedHashSet<>();
    private final List<Channel> departed = new ArrayList<>();
    private final Map<Long, Request> requests = new HashMap<>();
    private Bytes welcome;
    private LedgerException failure;

    SharedSocket(Connection connection) {
        this.connection = connection;
        connection.otherResponses = new Bytes();
    }

    /** Starts the thread. It first opens the connection, which gives the body of Welcome. */
    void start(Supplier<Bytes> open) {
        Waits.daemon("ledger-shared-" + connection.address, () -> run(open)).start();
    }

    boolean isAlive() {
        return connection.isAlive();
    }

    /** Returns null if the socket is full, has ended or leads elsewhere. */
    Transport newChannel(Address address) {
        lock.lock();
        try {
            if (!isAlive() || channels.size() == CHANNELS_MAX || !address.equals(connection.address)) {
                return null;
            }
            Channel channel = new Channel();
            channels.add(channel);
            return channel;
        } finally {
            lock.unlock();
        }
    }

    private void run(Supplier<Bytes> open) {
        try {
            welcome = open.get();
            while (true) {
                exchange();
                connection.pump(Waits.SECOND);
            }
        } catch (LedgerException e) {
            end(e);
        } catch (RuntimeException | Error e) { // a malformed response or a bug must not leave channels waiting
            end(new LedgerException(Reason.OTHER, Outcome.NOT_STORED, e.toString(), null, e));
        }
    }

    private void end(LedgerException cause) {
        lock.lock();
        try {
            if (cause.reason() == Reason.INTERRUPTED) { // the channels' threads were not, so they only reconnect
                connection.close();
            }
            LedgerException first = connection.fail(cause);
            boolean mayGreetAgain = welcome == null && cause.isLost(); // although the server may have refused
            failure = mayGreetAgain ? cause : first;
            channels.forEach(Channel::wake);
        } finally {
            lock.unlock();
        }
    }

    private void exchange() {
        lock.lock();
        try {
            while (connection.otherResponses.size() > 0) {
                deliver(connection.otherResponses);
            }
            departed.forEach(this::free); // first, because another channel may be asking for the same name
            departed.clear();
            for (Channel channel : List.copyOf(sending)) {
                forwardAll(channel);
            }
        } finally {
            lock.unlock();
        }
    }

    private void free(Channel channel) {
        channel.calls.values().forEach(request -> connection.tell(Wire.CANCEL, request));
        channel.handles.forEach(handle -> connection.tell(Wire.RELEASE, 0, handle));
    }

    /** A channel that has had a turn goes to the end of the line, so that none takes all credit. */
    private void forwardAll(Channel channel) {
        Bytes frames = channel.outbox;
        while (frames.size() > 0 && maySend(frames.getByte(4))) {
            forward(channel, frames.getByte(4), frames.getLong(8));
            frames.skip(sizeOfFirst(frames));
            sending.remove(channel);
        }
        if (frames.size() > 0) {
            sending.add(channel);
        }
    }

    private boolean maySend(int type) {
        // The server still counts a request for a moment after its response, so this stays well below the limit.
        boolean hasRoom = requests.size() <= welcome.getInt(8) / 2;
        return switch (type) {
            case Wire.HELLO, Wire.RELEASE, Wire.CANCEL, Wire.GRANT, Wire.NUMBERS -> true;
            case Wire.APPEND_GROUP -> hasRoom && connection.credit > 0;
            default -> hasRoom;
        };
    }

    private void forward(Channel channel, int type, long number) {
        switch (type) {
            case Wire.HELLO -> channel.answer(Wire.WELCOME, welcome);
            case Wire.NUMBERS -> send(channel.outbox, 0);
            case Wire.RELEASE -> {
                if (channel.handles.remove(channel.outbox.getInt(Wire.HEADER))) {
                    send(channel.outbox, 0);
                }
            }
            case Wire.CANCEL, Wire.GRANT -> {
                Long request = channel.calls.get(number);
                if (request != null) {
                    send(channel.outbox, request);
                }
            }
            default -> forwardRequest(channel, type, number);
        }
    }

    private void forwardRequest(Channel channel, int type, long number) {
        long request = connection.nextRequest();
        requests.put(request, new Request(channel, number));
        int length = send(channel.outbox, request);
        if (type == Wire.CALL) {
            channel.calls.put(number, request);
        } else if (type == Wire.APPEND_GROUP) {
            connection.credit -= length;
            channel.answer(Wire.GRANT, new Bytes().addInt(length));
        }
    }

    /** Sends the first of some frames under another number, and returns the size of its body. */
    private int send(Bytes frames, long request) {
        int type = frames.getByte(4);
        int start = Connection.hasChecksum(type) ? Wire.HEADER + 4 : Wire.HEADER;
        connection.begin(type, request).add(frames, start, sizeOfFirst(frames) - start);
        return connection.finish();
    }

    /** Moves the first of some responses to its channel. */
    private void deliver(Bytes frames) {
        int type = frames.getByte(4);
        boolean isLast = type != Wire.RESULT || (frames.getInt(Wire.HEADER + 4) & 1) != 0;
        Request request = isLast ? requests.remove(frames.getLong(8)) : requests.get(frames.getLong(8));
        if (request != null && channels.contains(request.channel)) {
            request.channel.receive(frames, request.number, isLast);
        } else if (type == Wire.OPENED) {
            connection.tell(Wire.RELEASE, 0, frames.getInt(Wire.HEADER));
        }
        frames.skip(sizeOfFirst(frames));
    }

    private static int sizeOfFirst(Bytes frames) {
        return Wire.HEADER + frames.getInt(0);
    }

    private final class Channel extends Transport {
        final Bytes outbox = new Bytes();
        final Set<Integer> handles = new HashSet<>();
        final Map<Long, Long> calls = new HashMap<>(); // the numbers on the socket, by those on the channel

        private final Bytes inbox = new Bytes();
        private final Condition changed = lock.newCondition();
        private boolean woken;

        void receive(Bytes frames, long number, boolean isLast) {
            int type = frames.getByte(4);
            if (isLast) {
                calls.remove(number);
            }
            if (type == Wire.OPENED) {
                handles.add(frames.getInt(Wire.HEADER));
            }
            frames.setLong(8, number);
            if (Connection.hasChecksum(type)) {
                frames.setInt(Wire.HEADER, connection.checksum(frames, 0, frames.getInt(0)));
            }
            inbox.add(frames, 0, sizeOfFirst(frames));
            changed.signal();
        }

        /** Responds in the server's place. */
        void answer(int type, Bytes body) {
            inbox.addInt(body.size()).addInt(type).addLong(0).add(body, 0, body.size());
            changed.signal();
        }

        @Override
        void connect(Address address, long deadline) {} // the response to Hello waits for the socket

        @Override
        boolean read(Bytes in) throws IOException {
            lock.lock();
            try {
                if (inbox.size() > 0) {
                    in.add(inbox, 0, inbox.size());
                    inbox.truncate(0);
                    return true;
                }
                if (failure != null) {
                    throw new IOException(failure);
                }
                return false;
            } finally {
                lock.unlock();
            }
        }

        @Override
        void write(Bytes out) throws IOException {
            lock.lock();
            try {
                if (!channels.contains(this)) {
                    throw new ClosedChannelException();
                }
                for (; out.size() > 0; out.skip(sizeOfFirst(out))) {
                    if (out.getByte(4) == Wire.PING) { // the socket has its own pings, and fails all channels
                        answer(Wire.PONG, new Bytes());
                    } else {
                        outbox.add(out, 0, sizeOfFirst(out));
                        sending.add(this);
                        connection.wake();
                    }
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        void await(long span) {
            lock.lock();
            try {
                long left = span;
                while (left > 0 && !woken && inbox.size() == 0 && failure == null) {
                    left = changed.awaitNanos(left);
                }
                woken = false;
            } catch (InterruptedException e) {
                throw Waits.interrupted();
            } finally {
                lock.unlock();
            }
            Waits.checkInterrupt();
        }

        @Override
        void wake() {
            lock.lock();
            try {
                woken = true;
                changed.signal();
            } finally {
                lock.unlock();
            }
        }

        @Override
        void closeForOthers() {
            connection.close();
        }

        @Override
        public void close() {
            lock.lock();
            try {
                if (!channels.remove(this)) {
                    return;
                }
                sending.remove(this);
                departed.add(this);
                wake();
                connection.wake();
                if (channels.isEmpty()) {
                    connection.close();
                }
            } finally {
                lock.unlock();
            }
        }
    }
}
