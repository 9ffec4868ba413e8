package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.Gateway;
import io.mirach.model.NvmeAddress;
import io.mirach.model.Printable;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A gateway announces itself, at start and every few seconds while it lives.
 *
 * @param ended the exports that were taken from it, until it offers them again
 * @param httpAddress {@code host:port} where it serves metrics, if it does
 * @param level the highest that the sender can work at; empty for 0
 * @param plainClients how many NBD clients on other hosts it serves without TLS; empty for none
 * @param stalls empty if there are none
 */
public record RegisterGateway(
        Gateway gateway,
        List<EndedExport> ended,
        Optional<String> httpAddress,
        OptionalInt level,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) OptionalInt plainClients,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Stalls> stalls,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<GatewayRun> run) {
    static final int MAX_NAME_CHARS = 255;
    private static final int MAX_URIS_CHARS = 4096;

    public RegisterGateway {
        Objects.requireNonNull(gateway, "gateway");
        // These go into the cluster map, which every node and gateway holds.
        Printable.check("a gateway's name", gateway.name(), MAX_NAME_CHARS);
        Printable.check("a host's name", gateway.host(), MAX_NAME_CHARS);
        Printable.check(
                "the list of NBD URIs", String.join(" ", gateway.nbdUris()), MAX_URIS_CHARS);
        Printable.check(
                "the list of NVMe URIs", String.join(" ", gateway.nvmeUris()), MAX_URIS_CHARS);
        gateway.nvmeUris().forEach(NvmeAddress::parse);
        ended = List.copyOf(ended);
    }
}
