package io.mirach.server.node.forming;

import io.mirach.admin.InitRequest;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Invitation;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.security.Certificates;
import io.mirach.server.security.Redemption;
import io.mirach.server.security.TrustService;
import io.mirach.tls.JoinCode;
import io.mirach.tls.PrivateFiles;
import io.mirach.tls.Token;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A closed cluster in the making, at its first node. Until the last node has entered there is no
 * meta group, so this node keeps the CA and the codes in its state-dir, and does what the meta
 * leader does later. Blocks. Thread-safe.
 */
final class Founding {
    static final String FILE = "founding.json";

    /**
     * @param entered the HTTP addresses of the nodes that wait, by name
     */
    record Plan(FoundRequest wanted, Security security, Map<String, String> entered) {
        int missing() {
            return Math.max(0, wanted.nodes() - entered.size());
        }
    }

    /** Forms the cluster, and logs its first security. */
    interface Forming {
        void form(InitRequest request, Security first);
    }

    private final NodeConfig config;
    private final NodeSecurity own;
    private final Forming forming;
    private final Clock clock;
    // Written under the lock.
    private volatile Optional<Plan> plan;

    Founding(NodeConfig config, NodeSecurity own, Forming forming, Clock clock) throws IOException {
        this.config = config;
        this.own = own;
        this.forming = forming;
        this.clock = clock;
        Optional<String> kept =
                own.keyring().folder().isPresent()
                        ? PrivateFiles.readSecret(file())
                        : Optional.empty();
        Optional<Plan> read =
                kept.isPresent()
                        ? Optional.of(Json.mapper().readValue(kept.get(), Plan.class))
                        : Optional.empty();
        // The node may have joined another cluster since.
        this.plan =
                read.filter(
                        found ->
                                own.keyring()
                                        .trust()
                                        .map(Trust::clusterId)
                                        .equals(Optional.of(found.security().trust().clusterId())));
        plan.ifPresent(found -> own.keyring().adopt(found.security().trust()));
    }

    private Path file() {
        return own.keyring().folder().orElseThrow().resolve(FILE);
    }

    boolean isUnderWay() {
        return plan.isPresent();
    }

    /** Empty unless it is under way. */
    Optional<Plan> plan() {
        return plan;
    }

    /** Repeated, it makes new codes for the nodes that are missing, and the old ones end. */
    synchronized FoundingView begin(FoundRequest request) {
        // A repeated request need not name the key. Nodes that have joined could not follow a
        // change.
        if (request.recoveryKey().isPresent()
                && plan.filter(
                                begun ->
                                        !begun.security()
                                                .recoveryKey()
                                                .equals(request.recoveryKey()))
                        .isPresent()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "this cluster was begun with another recovery key, or without one")
                    .withRemedy("to start over, run 'mirach reset --wipe' on each of its nodes");
        }
        KeyPair key = own.keyring().makeKey();
        String digest = Sha256.ofKey(key.getPublic());
        Plan before = plan.orElseGet(() -> first(request, key, digest));
        Security security = before.security().withoutOpenCodes();
        List<String> codes = new ArrayList<>();
        for (int i = before.entered().size(); i < request.nodes(); i++) {
            String secret = Token.newSecret();
            security =
                    security.invite(
                            Sha256.ofText(secret),
                            new Invitation(Grant.ofNode(""), clock.millis(), false, ""));
            codes.add(
                    new JoinCode(
                                    Role.NODE.kind(),
                                    secret,
                                    Map.of(config.httpAddress().toString(), digest))
                            .text());
        }
        Map<String, String> entered = new LinkedHashMap<>(before.entered());
        // The address may have been corrected since the first call.
        entered.replace(config.name(), config.httpAddress().toString());
        return goOn(new Plan(request, security, entered), codes);
    }

    private Plan first(FoundRequest request, KeyPair key, String digest) {
        UUID clusterId = Scheduler.randomId();
        Grant grant = Grant.ofNode(config.name());
        Authority authority =
                Certificates.newAuthority(clusterId, Optional.empty(), clock.instant());
        String certificate =
                Certificates.issue(
                        authority, clusterId, grant, key.getPublic(), own.hosts(), clock.instant());
        Security plain = Security.of(clusterId, true, authority, Map.of(digest, grant));
        Security security = request.recoveryKey().map(plain::withRecoveryKey).orElse(plain);
        own.keyring().join(security.trust(), certificate);
        return new Plan(
                request,
                TrustService.certified(security, digest, certificate).change(security),
                Map.of(config.name(), config.httpAddress().toString()));
    }

    Optional<JoinCheckView> check(JoinCheckRequest request) {
        return plan.map(
                now ->
                        new JoinCheckView(
                                now.security().promised(request.secret(), clock.millis()),
                                List.copyOf(now.entered().values()),
                                Optional.of(now.security().trust().clusterId()),
                                Optional.empty(),
                                now.security().recoveryKey()));
    }

    Optional<JoinView> redeem(JoinRequest request) {
        return plan.flatMap(
                now -> {
                    Redemption redemption = new Redemption(request);
                    // The lock is held while the cluster forms, for longer than an unauthenticated
                    // connection may stay. A repeated join changes nothing, so it need not wait.
                    return redemption.isRepeated(now.security(), clock.millis())
                            ? Optional.of(
                                    redemption.answer(
                                            now.security(),
                                            List.copyOf(now.entered().values()),
                                            clock.instant()))
                            : redeem(redemption);
                });
    }

    private synchronized Optional<JoinView> redeem(Redemption redemption) {
        return plan.map(
                before -> {
                    redemption.caller(before.security(), "", clock.millis());
                    Security security =
                            redemption.command(clock.millis()).change(before.security());
                    JoinView answer =
                            redemption.answer(
                                    security,
                                    List.copyOf(before.entered().values()),
                                    clock.instant());
                    keep(
                            new Plan(
                                    before.wanted(),
                                    redemption
                                            .certified(security, answer)
                                            .orElseThrow()
                                            .change(security),
                                    before.entered()));
                    return answer;
                });
    }

    synchronized Optional<FoundingView> enter(String node, EnterRequest request) {
        return plan.map(
                before -> {
                    Map<String, String> entered = new LinkedHashMap<>(before.entered());
                    entered.put(node, HttpEndpoint.parse(request.httpAddress()).toString());
                    return goOn(new Plan(before.wanted(), before.security(), entered), List.of());
                });
    }

    private FoundingView goOn(Plan next, List<String> codes) {
        keep(next);
        if (next.missing() == 0) {
            forming.form(
                    new InitRequest(
                            List.copyOf(next.entered().values()), next.wanted().placementGroups()),
                    next.security().withoutOpenCodes());
            end();
        }
        return new FoundingView(next.security().trust().clusterId(), next.missing(), codes);
    }

    private void keep(Plan next) {
        try {
            PrivateFiles.replace(file(), Json.mapper().writeValueAsString(next));
        } catch (IOException e) {
            throw unusable(e);
        }
        plan = Optional.of(next);
        own.keyring().adopt(next.security().trust());
    }

    /** The cluster is formed, or this node has joined another. */
    synchronized void end() {
        try {
            Files.deleteIfExists(file());
        } catch (IOException e) {
            throw unusable(e);
        }
        plan = Optional.empty();
    }

    private MirachException unusable(IOException e) {
        return new MirachException(ErrorCode.INTERNAL, "cannot write " + file() + ": " + e, e);
    }
}
