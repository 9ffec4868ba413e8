package io.mirach.gateway;

import static io.mirach.config.ConfigFile.path;
import static io.mirach.config.ConfigFile.required;
import static io.mirach.config.ConfigFile.size;
import static io.mirach.config.ConfigFile.time;

import io.mirach.backup.BackupSettings;
import io.mirach.backup.chain.Pace;
import io.mirach.backup.worker.WorkerConfig;
import io.mirach.client.transport.LoopConfig;
import io.mirach.client.transport.NodeAddress;
import io.mirach.config.ConfigFile;
import io.mirach.config.HostName;
import io.mirach.model.NvmeAddress;
import io.mirach.nbd.NbdAddress;
import io.mirach.nbd.NbdLimits;
import io.mirach.nvme.NvmeLimits.WithoutSecret;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Reads a gateway's configuration:
 *
 * <pre>{@code
 * name: hypervisor-1                 # default: the host's name
 * endpoints: [10.0.0.1:7480]
 * listen: [unix:///run/mirach/nbd.sock, tcp://127.0.0.1:10809, nvme://127.0.0.1:4420]
 * advertise: hypervisor-1.example    # or HOST:PORT, or a list: how clients reach it over TCP;
 *                                    #   default: what it listens on, and for 0.0.0.0 and [::]
 *                                    #   the address by which this host reaches the nodes
 * state-dir: /var/lib/mirach/gateway
 * ca: /etc/mirach/ca.pem             # to join by the enrolment of its key; default: by a code
 * auto-attach: false                 # default
 * require-nvme-authentication: true  # default: of all but root on this host
 * authenticate-nvme-discovery: true  # default
 * io-timeout: 0s                     # default: wait for the cluster, as a disk would
 * limits:                            # all with defaults
 *   connections: 4000
 *   requests-in-flight: 1024         # per connection
 *   bytes-in-flight: 64MiB           # per connection
 *   memory: 256MiB                   # payload over all connections
 *   handshake-timeout: 30s
 *   stall-timeout: 30s
 *   peer-timeout: 45s                # a silent host's connections end
 *   shutdown-timeout: 20s
 *   threads: 2
 *   busy-poll: true
 *   backup-rate: 64MiB               # per second, as a backup worker; 0: no limit; else automatic
 *   restore-rate: 256MiB
 * backups: {keys: /etc/mirach/keys}  # makes it a backup worker, which needs no listen
 * }</pre>
 *
 * Whatever is wrong fails with INVALID_CONFIG and names the file and the key.
 */
public final class GatewayConfigFile {
    /** The file as it is written. */
    record Content(
            String name,
            List<String> endpoints,
            List<String> listen,
            List<String> advertise,
            String stateDir,
            String ca,
            Boolean autoAttach,
            Boolean requireNvmeAuthentication,
            Boolean authenticateNvmeDiscovery,
            String ioTimeout,
            String httpAddress,
            String metricsUser,
            BackupSettings.Content backups,
            Limits limits) {}

    /** The part under {@code limits}. */
    record Limits(
            Integer connections,
            Integer requestsInFlight,
            String bytesInFlight,
            String memory,
            String handshakeTimeout,
            String stallTimeout,
            String peerTimeout,
            String shutdownTimeout,
            Integer threads,
            Boolean busyPoll,
            String backupRate,
            String restoreRate) {
        static final Limits NONE =
                new Limits(null, null, null, null, null, null, null, null, null, null, null, null);
    }

    private GatewayConfigFile() {}

    public static GatewayConfig read(Path file) {
        return ConfigFile.read(file, Content.class, GatewayConfigFile::configOf);
    }

    private static GatewayConfig configOf(Content content) {
        Limits limits = Optional.ofNullable(content.limits()).orElse(Limits.NONE);
        List<HttpEndpoint> endpoints =
                required("endpoints", content.endpoints()).stream()
                        .flatMap(text -> endpoints(text).stream())
                        .toList();
        List<String> listen =
                content.backups() != null && content.listen() == null
                        ? List.of()
                        : required("listen", content.listen());
        return new GatewayConfig(
                Optional.ofNullable(content.name()).orElseGet(GatewayConfigFile::hostName),
                endpoints,
                listen.stream()
                        .filter(text -> !NvmeAddress.isMeant(required("listen", text).strip()))
                        .map(GatewayConfigFile::listenAddress)
                        .toList(),
                path("state-dir", required("state-dir", content.stateDir())),
                Optional.ofNullable(content.autoAttach()).orElse(false),
                limitsOf(limits),
                time("io-timeout", content.ioTimeout(), GatewayConfig.DEFAULT_IO_TIMEOUT),
                new LoopConfig(
                        Optional.ofNullable(limits.threads()).orElse(GatewayConfig.DEFAULT_THREADS),
                        Optional.ofNullable(limits.busyPoll())
                                .orElse(LoopConfig.DEFAULT_BUSY_POLL)),
                time(
                        "limits.shutdown-timeout",
                        limits.shutdownTimeout(),
                        GatewayConfig.DEFAULT_SHUTDOWN_TIMEOUT),
                Optional.ofNullable(content.advertise()).orElse(List.of()).stream()
                        .map(GatewayConfigFile::advertised)
                        .toList(),
                Optional.ofNullable(content.httpAddress()).map(GatewayConfigFile::httpAddress),
                Optional.ofNullable(content.metricsUser()),
                listen.stream()
                        .map(String::strip)
                        .filter(NvmeAddress::isMeant)
                        .map(GatewayConfigFile::nvmeAddress)
                        .toList(),
                Optional.ofNullable(content.ca()).map(file -> path("ca", file)),
                Optional.ofNullable(content.backups())
                        .map(
                                backups ->
                                        new WorkerConfig(
                                                BackupSettings.of(backups),
                                                size(
                                                        "limits.backup-rate",
                                                        limits.backupRate(),
                                                        Pace.AUTOMATIC),
                                                size(
                                                        "limits.restore-rate",
                                                        limits.restoreRate(),
                                                        Pace.AUTOMATIC))),
                Optional.ofNullable(content.requireNvmeAuthentication())
                        .map(required -> required ? WithoutSecret.NOBODY : WithoutSecret.ANYBODY)
                        .orElse(WithoutSecret.LOCAL_ROOT),
                !Boolean.FALSE.equals(content.authenticateNvmeDiscovery()));
    }

    /** One, or several with commas between, as {@code --endpoint} takes them. */
    private static List<HttpEndpoint> endpoints(String text) {
        try {
            return HttpEndpoint.parseList(text);
        } catch (MirachException malformed) {
            throw named("endpoints", malformed);
        }
    }

    private static NbdAddress listenAddress(String text) {
        try {
            return NbdAddress.parse(text.strip());
        } catch (MirachException malformed) {
            throw named("listen", malformed);
        }
    }

    private static NvmeAddress nvmeAddress(String text) {
        try {
            return NvmeAddress.parse(text);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "listen: cannot listen on '" + text + "': " + malformed.getMessage(),
                    malformed);
        }
    }

    private static NodeAddress httpAddress(String text) {
        try {
            return NodeAddress.parse(text.strip());
        } catch (MirachException malformed) {
            throw named("http-address", malformed);
        }
    }

    private static MirachException named(String key, MirachException malformed) {
        return new MirachException(malformed.code(), key + ": " + malformed.getMessage(), malformed)
                .withRemedy(malformed.remedy());
    }

    private static AdvertisedAddress advertised(String text) {
        try {
            return AdvertisedAddress.parse(required("advertise", text).strip());
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "advertise: " + malformed.getMessage() + "; write HOST or HOST:PORT",
                    malformed);
        }
    }

    private static NbdLimits limitsOf(Limits limits) {
        NbdLimits defaults = NbdLimits.DEFAULT;
        return new NbdLimits(
                Optional.ofNullable(limits.connections()).orElse(defaults.maxConnections()),
                defaults.maxOptions(),
                defaults.maxOptionBytes(),
                time(
                        "limits.handshake-timeout",
                        limits.handshakeTimeout(),
                        defaults.handshakeTimeout()),
                Optional.ofNullable(limits.requestsInFlight())
                        .orElse(defaults.maxInFlightRequests()),
                size("limits.bytes-in-flight", limits.bytesInFlight(), defaults.maxInFlightBytes()),
                size("limits.memory", limits.memory(), defaults.memoryBytes()),
                time("limits.stall-timeout", limits.stallTimeout(), defaults.stallTimeout()),
                time("limits.peer-timeout", limits.peerTimeout(), defaults.peerTimeout()));
    }

    /** The short name of this host. */
    static String hostName() {
        return HostName.find()
                .orElseThrow(
                        () ->
                                new IllegalArgumentException(
                                        "'name' is missing and this host's name is not known"));
    }
}
