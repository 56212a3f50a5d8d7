package com.example.ledger;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A server's host and port, or with the port 0 the path of its Unix socket. */
record Address(String host, int port) {
    private static final String UNIX = "ledger+unix://";
    private static final int DEFAULT_PORT = 7481;
    private static final Pattern NODE = Pattern.compile("(?:\\[([0-9a-fA-F:.]+)]|([\\w.-]+))(?::(\\d{1,5}))?");
    private static final Pattern LOOPBACK = Pattern.compile("localhost|::1|127(\\.(25[0-5]|(2[0-4]|1?\\d)?\\d)){3}");

    static List<Address> parse(String location) {
        if (location.startsWith(UNIX + "/")) {
            return List.of(new Address(location.substring(UNIX.length()), 0));
        }
        List<Address> all = new ArrayList<>();
        for (String node : location.replaceAll("^ledger://|/$", "").split(",", -1)) {
            Matcher matcher = NODE.matcher(node.strip());
            int port = 0;
            if (matcher.matches()) {
                port = matcher.group(3) == null ? DEFAULT_PORT : Integer.parseInt(matcher.group(3));
            }
            if (port == 0 || port > 65535) {
                throw new IllegalArgumentException(Texts.quote(location) + " is not the location of a server: "
                        + "want ledger://HOST:PORT, with commas between a cluster's nodes, or ledger+unix:///PATH");
            }
            all.add(new Address(matcher.group(matcher.start(1) >= 0 ? 1 : 2), port));
        }
        return all.stream().distinct().toList();
    }

    boolean isUnix() {
        return port == 0;
    }

    /** Reports whether a token can be sent here without TLS. It does not trust a name service. */
    boolean isLocal() {
        return isUnix() || LOOPBACK.matcher(host).matches();
    }

    SocketAddress resolve() throws UnknownHostException {
        if (isUnix()) {
            return UnixDomainSocketAddress.of(host);
        }
        InetSocketAddress resolved = new InetSocketAddress(host, port);
        if (resolved.isUnresolved()) {
            throw new UnknownHostException("unknown host");
        }
        return resolved;
    }

    @Override
    public String toString() {
        if (isUnix()) {
            return "unix:" + host;
        }
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
