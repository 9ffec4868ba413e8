package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.host.HostIdentity;
import io.mirach.host.Machine;
import io.mirach.host.NvmeHost;
import io.mirach.host.StoredSecrets;
import io.mirach.model.Attachment;
import io.mirach.model.ChapSecret;
import io.mirach.model.HostSecrets;
import io.mirach.model.NvmeAddress;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.cluster.Guest;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The newest Linux authenticates in both directions, and nvme-cli discovers its volumes. */
final class NvmeAuthentication {
    private static final HostIdentity HOST =
            new HostIdentity("nqn.2026-01.org.example:host", new UUID(1, 2));
    private static final String GATEWAY = "guarded";
    private static final String DIRECT = " bs=4k count=1 2>/dev/null";

    private final Cluster cluster;
    private final Guest guest;
    private final Path folder;
    private final NvmeAddress address =
            NvmeAddress.parse("nvme+plain://127.0.0.1:" + LoopbackPorts.findFree(1));

    /**
     * @param cluster an open one on loopback
     * @param guest has no controllers
     */
    NvmeAuthentication(Cluster cluster, Guest guest, Path folder) {
        this.cluster = cluster;
        this.guest = guest;
        this.folder = folder;
    }

    void check() throws InterruptedException, IOException {
        try (Gateway gateway = cluster.newGateway(GATEWAY, 4, URI.create(address.toString()))) {
            gateway.start();
            cluster.await("the gateway", () -> cluster.knows(gateway));
            // Discovery names the gateway's own address, so that must lead out of the guest.
            guest.run(
                    "echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet; ip route add 127.0.0.0/8 via "
                            + Guest.router(0));
            guest.run("test -d /sys/bus/workqueue/devices/nvme-auth-wq");
            authenticate(gateway);
            discover();
            assertThat(gateway.log()).content().contains("a wrong secret").doesNotContain("DHHC");
        }
    }

    private String order(String volume, String host, HostSecrets secrets)
            throws InterruptedException {
        cluster.createVolume(volume, 16 << 20, 1 << 20);
        HostOrderRequest request =
                new HostOrderRequest(
                        host,
                        List.of(GATEWAY),
                        Attachment.Mode.READ_WRITE,
                        List.of("127.0.0.1"),
                        false);
        return new HostClient(cluster.admin())
                .order(volume, request.with(secrets), Duration.ofSeconds(60))
                .subsystem();
    }

    private boolean connects(String subsystem, Optional<HostSecrets> secrets)
            throws InterruptedException {
        return guest.run(
                        "echo %s >/dev/nvme-fabrics || echo refused"
                                .formatted(NvmeHost.options(HOST, subsystem, address, secrets)))
                .isEmpty();
    }

    private void authenticate(Gateway gateway) throws InterruptedException {
        // These keys are bound to NQNs by SHA-384 and SHA-512.

        HostSecrets right =
                HostSecrets.parse(
                        ChapSecret.random().text().replace(":00:", ":02:"),
                        Optional.of(ChapSecret.random().text().replace(":00:", ":03:")));
        String subsystem = order("secured", HOST.nqn(), right);
        ChapSecret wrong = ChapSecret.random();
        assertThat(connects(subsystem, Optional.empty())).isFalse();
        assertThat(connects(subsystem, Optional.of(new HostSecrets(wrong, right.controller()))))
                .isFalse();
        assertThat(
                        connects(
                                subsystem,
                                Optional.of(new HostSecrets(right.host(), Optional.of(wrong)))))
                .isFalse();
        assertThat(connects(subsystem, Optional.of(right))).isTrue();
        assertThat(guest.run("dmesg -c")).contains("dhgroup ffdhe2048", "controller authenticated");
        guest.run("until [ -b /dev/nvme*n1 ]; do usleep 50000; done; ln -s /dev/nvme*n1 /disk");

        // This is how 'mirach map' hides the secrets.
        guest.run(
                "mkdir -p /etc; chmod 755 /; echo nobody:x:9:9::/:/bin/sh >/etc/passwd; ls -l /sys/class/nvme/*/dhchap*; chmod 700 /sys/class/nvme-fabrics/ctl");
        assertThat(guest.run("su nobody -c \"cat $(echo /sys/class/nvme/*/dhchap*)\" || true"))
                .contains("dhchap_secret': Permission denied")
                .doesNotContain("DHHC");

        String write =
                "head -c 4096 /dev/urandom >/block; dd if=/block of=/disk oflag=direct" + DIRECT;
        String compare = "dd if=/disk iflag=direct" + DIRECT + " | cmp - /block";
        guest.run(write);
        gateway.kill();
        gateway.start();
        guest.run(compare);

        // Writing a secret makes Linux authenticate each queue again, and it logs only the first.
        // This comes after the kill: Linux may never reconnect if a queue breaks meanwhile.
        guest.run("dmesg -c");
        guest.run(
                "printf %s | tee /sys/class/nvme/*/dhchap_secret; until dmesg | grep -q 'controller authenticated'; do usleep 50000; done"
                        .formatted(right.host().text()));
        guest.run(write);
        guest.run(compare);
        assertThat(guest.run("dmesg -c")).doesNotContain("failed");
        guest.run("nvme disconnect-all");
    }

    private void discover() throws InterruptedException, IOException {
        Path etc = Files.createDirectories(folder.resolve("etc/nvme"));
        UUID id = new UUID(3, 4);
        HostSecrets stored = StoredSecrets.of(new Machine(folder), id, "default", HOST);
        String config =
                Files.readString(etc.resolve("mirach-" + id + "-default-" + HOST.id() + ".json"));
        guest.run(
                "mkdir -p /etc/nvme; cd /etc/nvme; echo %s >hostnqn; echo %s >hostid; echo '%s' >/secrets.json"
                        .formatted(HOST.nqn(), HOST.id(), config.replace('\n', ' ')));
        List<String> own =
                List.of(order("one", HOST.nqn(), stored), order("two", HOST.nqn(), stored));
        order("foreign", "nqn.2026-01.org.example:other", stored);
        String at = " -t tcp -a " + address.ip().getHostAddress() + " -s " + address.port();

        cluster.createVolume("open", 16 << 20, 1 << 20);
        HostOrderRequest request =
                new HostOrderRequest(
                        "nqn.open",
                        List.of(GATEWAY),
                        Attachment.Mode.READ_WRITE,
                        List.of("127.0.0.1"),
                        false);
        String open =
                new HostClient(cluster.admin())
                        .order("open", request, Duration.ofSeconds(60))
                        .subsystem();
        guest.run("nvme connect-all --hostnqn nqn.open --hostid " + id + at);
        assertThat(guest.run("cat /sys/class/nvme/*/subsysnqn; nvme disconnect-all"))
                .isEqualTo(open);

        assertThat(guest.run("nvme discover" + at + " || echo refused")).endsWith("refused");
        // This nvme-cli passes no secret to a discovery controller, but can use an existing one.
        assertThat(connects("nqn.2014-08.org.nvmexpress.discovery", Optional.of(stored))).isTrue();
        guest.run("nvme connect-all --config /secrets.json --device $(ls /sys/class/nvme)" + at);
        assertThat(guest.run("grep -h uuid /sys/class/nvme/*/subsysnqn").lines())
                .containsExactlyInAnyOrderElementsOf(own);
    }
}
