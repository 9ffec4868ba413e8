package io.mirach.gateway;

import io.mirach.model.NbdUri;
import io.mirach.nbd.NbdAddress;
import io.mirach.nbd.NbdServer;
import io.mirach.os.SystemUsers;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a unix socket for each volume that is ordered here for an owner. A gateway may not give
 * files away, so anybody may connect, and the kernel says who has. Thread-safe; blocks.
 */
final class VolumeSockets {
    private static final Logger LOG = LoggerFactory.getLogger(VolumeSockets.class);

    private final NbdServer server;
    private final NbdClients clients;
    private final Optional<Path> shared;
    // The owners, by volume.
    private final Map<String, String> listening = new HashMap<>();
    private final Set<String> failing = new HashSet<>();

    /**
     * @param shared the gateway's first unix socket, beside which these lie
     */
    VolumeSockets(NbdServer server, NbdClients clients, Optional<Path> shared) {
        this.server = server;
        this.clients = clients;
        this.shared = shared;
    }

    /**
     * @param owners by volume
     * @param again whether to try those once more that have failed
     */
    synchronized void follow(Map<String, String> owners, boolean again) {
        if (shared.isEmpty()) {
            return;
        }
        listening
                .entrySet()
                .removeIf(
                        each -> {
                            boolean ended = !each.getValue().equals(owners.get(each.getKey()));
                            if (ended) {
                                server.stopListening(addressOf(each.getKey()));
                            }
                            return ended;
                        });
        failing.retainAll(owners.keySet());
        owners.forEach(
                (volume, owner) -> {
                    if (!listening.containsKey(volume) && (again || !failing.contains(volume))) {
                        listen(volume, owner);
                    }
                });
    }

    private NbdAddress.Unix addressOf(String volume) {
        return new NbdAddress.Unix(
                Path.of(NbdUri.ownSocket(shared.orElseThrow().toString(), volume)));
    }

    private void listen(String volume, String owner) {
        NbdAddress.Unix address = addressOf(volume);
        try {
            int uid = SystemUsers.uidOf(owner);
            Path folder = address.path().toAbsolutePath().getParent();
            if (!Files.isDirectory(folder)) {
                Files.setPosixFilePermissions(
                        Files.createDirectory(folder),
                        PosixFilePermissions.fromString("rwxr-xr-x"));
            }
            server.listen(address, channel -> clients.atOwnSocket(channel, volume, owner, uid));
            listening.put(volume, owner);
            Files.setPosixFilePermissions(
                    address.path(), PosixFilePermissions.fromString("rw-rw-rw-"));
            failing.remove(volume);
        } catch (IOException | MirachException e) {
            if (failing.add(volume)) {
                LOG.error("Volume {} has no socket for {}: {}", volume, owner, e.getMessage());
            }
        }
    }
}
