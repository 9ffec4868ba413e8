package io.mirach.server.admin.health;

import io.mirach.admin.access.SecurityView;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.Gateway;
import io.mirach.model.NvmeAddress;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.trust.Sealing;
import io.mirach.server.metadata.trust.Security;
import io.mirach.tls.ChannelTls;
import io.mirach.tls.Pem;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** What {@code mirach status} says of security. It leaves the health as it is, for scripts. */
public final class SecurityReport {
    private static final long SYSLOG_LATE_MS = 10_000;
    private static final Duration SOON = Duration.ofDays(120);

    private final MetaLeader leader;
    private final boolean feedsSyslog;
    private final Clock clock;

    public SecurityReport(MetaLeader leader, boolean feedsSyslog, Clock clock) {
        this.leader = leader;
        this.feedsSyslog = feedsSyslog;
        this.clock = clock;
    }

    /** Also those that are down, or have no host: they serve in plain text once they do. */
    static List<String> plainGateways(Collection<Gateway> gateways) {
        return gateways.stream()
                .sorted(Comparator.comparing(Gateway::name))
                .flatMap(
                        gateway ->
                                gateway.nvmeUris().stream()
                                        .filter(uri -> NvmeAddress.parse(uri).plain())
                                        .map(
                                                uri ->
                                                        "gateway "
                                                                + gateway.name()
                                                                + " serves NVMe/TCP in plain text at "
                                                                + uri
                                                                + "; only the network protects it"))
                .toList();
    }

    public SecurityView view() {
        MetaState state = leader.state();
        List<String> warnings = new ArrayList<>(plainGateways(leader.image().gateways().values()));
        if (state.security().isEmpty()) {
            boolean loopback =
                    leader.topology().nodes().values().stream()
                            .allMatch(node -> NodeAddress.parse(node.httpAddress()).isLoopback());
            warnings.add(
                    0,
                    loopback
                            ? "every program of this machine that the nodes admit may do everything"
                            : "whoever reaches a port may do everything; docs/upgrade.md says how to close the cluster");
            return new SecurityView(SecurityView.State.OPEN, warnings);
        }
        Trust trust = state.security().get().trust();
        if (!trust.closed()) {
            warnings.add(
                    0,
                    "whoever reaches a port may still do everything; next: mirach cluster enforce-auth");
        }
        leader.topology().nodes().keySet().stream()
                .sorted()
                .filter(node -> trust.keyOf(Role.NODE, node).isEmpty())
                .forEach(node -> warnings.add("node " + node + " has no key"));
        state.security()
                .get()
                .certificates()
                .forEach(
                        (digest, issued) ->
                                trust.ofKey(digest)
                                        .filter(grant -> grant.role() == Role.CLIENT)
                                        .filter(
                                                grant ->
                                                        !issued.authority()
                                                                        .equals(
                                                                                state.security()
                                                                                        .get()
                                                                                        .authority()
                                                                                        .id())
                                                                || issued.expiresAtMs()
                                                                        < clock.instant()
                                                                                .plus(SOON)
                                                                                .toEpochMilli())
                                        .ifPresent(
                                                grant ->
                                                        warnings.add(
                                                                "client "
                                                                        + grant.name()
                                                                        + " will soon fail; next: mirach gateway client-cert "
                                                                        + grant.name())));
        Instant end = Pem.certificates(trust.authority()).get(0).getNotAfter().toInstant();
        if (end.isBefore(clock.instant().plus(SOON))) {
            warnings.add("the CA ends at " + end + "; next: mirach ca rotate");
        }
        Security security = state.security().get();
        if (security.sealing()
                .flatMap(Sealing::exposedCa)
                .equals(Optional.of(security.authority().privateKey()))) {
            warnings.add(
                    "the CA's key was on the data disks before level 7, and may remain in their old logs; next: mirach ca rotate");
        }
        AuditLog audit = state.audit();
        if (feedsSyslog
                && audit.after(audit.delivered())
                        .filter(record -> record.copy().isEmpty())
                        .limit(1)
                        .anyMatch(
                                first ->
                                        clock.millis() - first.event().timeMs() > SYSLOG_LATE_MS)) {
            warnings.add(
                    "syslog is "
                            + (audit.newest() - audit.delivered())
                            + " records behind the audit log");
        }
        if (!ChannelTls.isNative()) {
            warnings.add("BoringSSL does not load on the metadata leader; the JDK's TLS is slower");
        }
        return new SecurityView(
                trust.closed() ? SecurityView.State.CLOSED : SecurityView.State.SECURED, warnings);
    }
}
