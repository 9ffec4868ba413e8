package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The order that one or two gateways offer a volume to one host over NVMe/TCP. From level 4 on.
 *
 * @param host the NQN that its NVMe client gives itself
 * @param subsystem names this order. One that follows a withdrawal has another, so a fenced host
 *     that keeps reconnecting never comes back with its old pages.
 * @param paths the first attaches while nobody holds the volume for this host
 * @param addresses from which the host may connect in plain text; empty for loopback only
 * @param tenant the project whose user gave the order; empty for an operator's
 * @param secretsVersion present if the host must authenticate; changes with its {@link
 *     HostSecrets}. From level 5 on.
 */
public record HostOrder(
        VolumeId volume,
        String host,
        Attachment.Mode mode,
        UUID subsystem,
        List<Path> paths,
        List<String> addresses,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> tenant,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> secretsVersion) {
    public static final int MAX_PATHS = 2;
    public static final int MAX_ADDRESSES = 16;

    private static final String UUID_NQN = "nqn.2014-08.org.nvmexpress:uuid:";
    // Without the commas and blanks that NVMe allows: Linux takes its options as one line.
    private static final Pattern NQN = Pattern.compile("nqn\\.[A-Za-z0-9._:@~-]{1,219}");

    /**
     * A gateway of an order.
     *
     * @param even whether its controllers have even ids, or odd ones: Linux refuses two alike
     */
    public record Path(String gateway, boolean even) {
        public Path {
            Objects.requireNonNull(gateway, "gateway");
        }
    }

    public HostOrder {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(mode, "mode");
        Objects.requireNonNull(subsystem, "subsystem");
        checkHost(host);
        paths = List.copyOf(paths);
        addresses = List.copyOf(addresses);
    }

    /** Returns the NQN, or fails with an IllegalArgumentException. */
    public static String checkHost(String nqn) {
        if (!NQN.matcher(nqn).matches()) {
            throw new IllegalArgumentException(
                    "a host's NQN begins with 'nqn.' and has at most 223 letters, digits and"
                            + " characters of '._:@~-'; see /etc/nvme/hostnqn");
        }
        return nqn;
    }

    /** The same in every order of the volume, so its link in /dev/disk/by-id never changes. */
    public static UUID namespace(UUID cluster, VolumeId volume) {
        return UUID.nameUUIDFromBytes(
                ("mirach:" + cluster + ":" + volume.value()).getBytes(StandardCharsets.UTF_8));
    }

    /** What the host names when it connects. */
    public String subsystemNqn() {
        return UUID_NQN + subsystem;
    }

    public Optional<Path> pathAt(String gateway) {
        return paths.stream().filter(path -> path.gateway().equals(gateway)).findFirst();
    }

    public List<String> gateways() {
        return paths.stream().map(Path::gateway).toList();
    }

    public HostOrder withoutPathAt(String gateway) {
        List<Path> left = paths.stream().filter(path -> !path.gateway().equals(gateway)).toList();
        return new HostOrder(
                volume, host, mode, subsystem, left, addresses, tenant, secretsVersion);
    }

    public HostOrder orderedBy(String project) {
        return new HostOrder(
                volume,
                host,
                mode,
                subsystem,
                paths,
                addresses,
                Optional.of(project),
                secretsVersion);
    }

    public HostOrder inMode(Attachment.Mode next) {
        return new HostOrder(
                volume, host, next, subsystem, paths, addresses, tenant, secretsVersion);
    }

    public HostOrder withSecrets(long version) {
        return new HostOrder(
                volume, host, mode, subsystem, paths, addresses, tenant, Optional.of(version));
    }
}
