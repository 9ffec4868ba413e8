package io.mirach.ops.chaos.cluster;

import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.key.AddMasterKeyRequest;
import io.mirach.admin.key.MasterKeyCalls;
import io.mirach.admin.key.MasterKeyClient;
import io.mirach.backup.BackupSettings;
import io.mirach.client.cipher.SectorCipher;
import io.mirach.key.TransitKeys;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.WrappedKey;
import io.mirach.raft.LoopbackPorts;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Encrypts a cluster's default project, under a master key in a real Vault from PATH. No fault
 * strikes that Vault.
 */
@NullMarked
final class EncryptedProject implements AutoCloseable {
    private final String token = UUID.randomUUID().toString();
    private final String address;
    private final Path tokenFile;
    private final Path authority;
    private final LoopbackServer server;

    /**
     * @param ip of this machine, as the nodes reach it
     */
    EncryptedProject(Path folder, String ip) throws IOException {
        // It takes the next port too.
        String listening = ip + ":" + LoopbackPorts.findFree(2);
        address = "https://" + listening;
        tokenFile = folder.resolve("token");
        authority = folder.resolve("vault-ca.pem");
        server =
                new LoopbackServer(
                        folder,
                        // Without an address, one of its libraries starts a D-Bus daemon.
                        Map.of(
                                "CHECKPOINT_DISABLE",
                                "1",
                                "DBUS_SESSION_BUS_ADDRESS",
                                "disabled:",
                                "VAULT_DEV_ROOT_TOKEN_ID",
                                token),
                        "vault server -dev-tls -dev-tls-cert-dir=. -dev-no-store-token -dev-tls-san="
                                + ip
                                + " -dev-listen-address="
                                + listening);
    }

    /** Returns the lines for the nodes' configuration. */
    String startVault() throws IOException, InterruptedException {
        PrivateFiles.replace(tokenFile, token);
        server.start(
                () ->
                        Shell.run(
                                "env",
                                "DBUS_SESSION_BUS_ADDRESS=disabled:",
                                "no_proxy=*",
                                "VAULT_TOKEN=" + token,
                                "vault",
                                "secrets",
                                "enable",
                                "-address=" + address,
                                "-ca-cert=" + authority,
                                "transit"));
        return "transit: {address: '%s', token-file: %s, ca: %s}%n"
                .formatted(address, tokenFile, authority);
    }

    private TransitKeys vault() {
        return BackupSettings.transitOf(
                Map.of(
                        "VAULT_ADDR",
                        address,
                        "VAULT_TOKEN",
                        token,
                        "VAULT_CACERT",
                        authority.toString()));
    }

    void encrypt(AdminClient admin) {
        MasterKeyClient keys = new MasterKeyClient(admin);
        String name = vault().create(WrappedKey.MASTER);
        WrappedKey sample =
                keys.change(
                                MasterKeyCalls.add(
                                        new AddMasterKeyRequest(
                                                name, VolumeLabels.DEFAULT_PROJECT)))
                        .sample();
        keys.change(
                MasterKeyCalls.check(
                        name,
                        new KeyCheckRequest(
                                HexFormat.of().formatHex(vault().unwrap(sample)),
                                Optional.empty())));
        keys.change(MasterKeyCalls.encrypt(VolumeLabels.DEFAULT_PROJECT));
    }

    SectorCipher cipherOf(VolumeKey key) {
        return new SectorCipher(vault().unwrap(key.wrapped()));
    }

    @Override
    public void close() {
        server.close();
    }
}
