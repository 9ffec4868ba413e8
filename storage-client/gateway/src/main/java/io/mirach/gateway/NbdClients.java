package io.mirach.gateway;

import io.mirach.model.Audience;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.nbd.ExportCatalog;
import io.mirach.nbd.Reception;
import io.mirach.os.LocalPeers;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Keyring;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.socket.SocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what each NBD client is offered, and cuts off those who lose it. Thread-safe; never
 * blocks.
 *
 * <ul>
 *   <li>At a socket under {@code listen}, in plain text: the volumes without an {@link Audience}. A
 *       closed cluster allows that only within the gateway's host. There, TCP serves those who can
 *       open the Unix socket: root, and the gateway's user and group.
 *   <li>With TLS: the volumes whose audience names the client's certificate.
 *   <li>At a volume's own socket: that volume, for its owner.
 * </ul>
 */
final class NbdClients {
    private static final Logger LOG = LoggerFactory.getLogger(NbdClients.class);
    private static final String NOT_IN_GROUP =
            " of this host is not in the gateway's group: add it ('usermod -aG mirach USER'), or"
                    + " use 'mirach attach --owner USER'";

    private final ExportCatalog exports;
    private final Function<String, Optional<Audience>> audiences;
    private final Authenticator authenticator;
    private final LocalPeers localPeers;
    private final Set<Client> connected = ConcurrentHashMap.newKeySet();

    /**
     * @param audiences of the volumes that are ordered here, by name
     */
    NbdClients(
            ExportCatalog exports,
            Function<String, Optional<Audience>> audiences,
            Keyring keyring,
            LocalPeers localPeers) {
        this.localPeers = localPeers;
        this.exports = exports;
        this.audiences = audiences;
        this.authenticator =
                new Authenticator(
                        keyring,
                        () -> false,
                        (caller, action, code) -> {},
                        System::currentTimeMillis);
        keyring.onChange(this::judgeAgain);
    }

    /** At a socket that the configuration names. */
    Reception atSharedSocket(Channel channel) {
        return new Guest(channel);
    }

    /**
     * @param owner as the audience names it
     * @param uid the same as a number
     */
    Reception atOwnSocket(Channel channel, String volume, String owner, int uid) {
        int peer = peerUid(channel);
        return new Client(channel) {
            @Override
            public boolean admits(String name) {
                return name.equals(volume)
                        && (peer == uid || peer == 0)
                        && audiences
                                .apply(name)
                                .flatMap(Audience::owner)
                                .equals(Optional.of(owner));
            }
        };
    }

    /** -1 if the system does not tell. */
    private static int peerUid(Channel channel) {
        try {
            return channel instanceof EpollDomainSocketChannel unix
                    ? unix.peerCredentials().uid()
                    : -1;
        } catch (IOException gone) {
            return -1;
        }
    }

    private CompletableFuture<Optional<String>> refusalOverTcp(Channel channel) {
        if (!(channel.remoteAddress() instanceof InetSocketAddress remote
                && channel.localAddress() instanceof InetSocketAddress local)) {
            return CompletableFuture.completedFuture(Optional.of("the connection has ended"));
        }
        return localPeers
                .ownerTrustingGroup(remote, local)
                .thenApply(
                        owner ->
                                Optional.of(owner)
                                        .filter(LocalPeers.Owner::isOtherUser)
                                        .map(other -> other.user() + NOT_IN_GROUP))
                .exceptionally(
                        failure -> Optional.of("the gateway cannot tell who connects: " + failure));
    }

    /** After a change of the trust or of the orders. */
    void judgeAgain() {
        for (Client client : connected) {
            if (!client.mayStay()) {
                LOG.info("{} has lost its right, and is cut off", client.channel);
                client.channel.close();
            }
        }
    }

    /** How many would be cut off if the cluster were closed now. */
    int plainOfOtherHosts() {
        return (int)
                connected.stream()
                        .filter(
                                client ->
                                        client instanceof Guest guest
                                                && guest.isPlainOfAnotherHost())
                        .count();
    }

    private abstract class Client implements Reception, AdmittedExports.Rule {
        final Channel channel;
        private final ExportCatalog catalog = new AdmittedExports(exports, this);
        private volatile Optional<String> opened = Optional.empty();

        Client(Channel channel) {
            this.channel = channel;
            channel.closeFuture().addListener(closed -> connected.remove(this));
        }

        @Override
        public ExportCatalog catalog() {
            return catalog;
        }

        @Override
        public void entered(String volume) {
            opened = Optional.of(volume);
            connected.add(this);
            if (!channel.isOpen()) {
                connected.remove(this);
            }
        }

        boolean mayStay() {
            return opened.map(this::admits).orElse(true);
        }
    }

    private final class Guest extends Client {
        private final boolean tcp;
        private final boolean ofAnotherHost;
        // Empty if it is served in plain text.
        private final CompletableFuture<Optional<String>> plainRefusal;
        private volatile boolean tls;
        // The digest of its key, once the handshake has proven one.
        private volatile Optional<String> key = Optional.empty();

        Guest(Channel channel) {
            super(channel);
            this.tcp = channel instanceof SocketChannel;
            this.ofAnotherHost =
                    tcp
                            && !(channel.remoteAddress() instanceof InetSocketAddress remote
                                    && remote.getAddress().isLoopbackAddress());
            this.plainRefusal =
                    tcp
                            ? refusalOverTcp(channel)
                            // The mode of its file guards a Unix socket.
                            : CompletableFuture.completedFuture(Optional.empty());
        }

        @Override
        public CompletableFuture<?> identified() {
            return plainRefusal;
        }

        @Override
        public Optional<String> refusal() {
            return tls ? Optional.empty() : plainRefusal.getNow(Optional.of("not identified yet"));
        }

        boolean isPlainOfAnotherHost() {
            return ofAnotherHost && !tls;
        }

        @Override
        public boolean offersTls() {
            return tcp && authenticator.keyring().trust().isPresent();
        }

        @Override
        public boolean needsTls() {
            return isPlainOfAnotherHost() && authenticator.isClosed();
        }

        @Override
        public void startTls() {
            tls = true;
            authenticator.startTls(
                    channel,
                    proven -> {
                        key = proven;
                        if (client().isEmpty()) {
                            LOG.info(
                                    "closing {}: it has not shown a client's certificate", channel);
                            channel.close();
                        }
                    });
        }

        private Optional<String> client() {
            return key.map(digest -> authenticator.ofKey(digest, ""))
                    .filter(caller -> caller.role() == Role.CLIENT)
                    .map(Caller::name);
        }

        @Override
        public boolean admits(String volume) {
            Optional<Audience> audience = audiences.apply(volume);
            if (!tls) {
                return audience.isEmpty() && !needsTls() && refusal().isEmpty();
            }
            return client().filter(audience.map(Audience::clients).orElse(List.of())::contains)
                    .isPresent();
        }

        /**
         * A guest in plain text stays when its volume gets an audience: it moves at its next start.
         */
        @Override
        boolean mayStay() {
            return tls ? super.mayStay() : !needsTls();
        }
    }
}
