package io.mirach.server.security;

import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Invitation;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.time.ClusterClock;
import io.mirach.tls.Keyring;
import io.mirach.tls.Token;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The end of a rekey: whichever node leads the meta group brings the keys of its temporary trust
 * into the log. It keeps no state, so any later leader finishes the work. Thread-safe.
 */
@NullMarked
public final class NewKeys {
    private static final Logger LOG = LoggerFactory.getLogger(NewKeys.class);

    private final Caller root;
    private final Keyring keyring;
    private final MetaGroup meta;
    private final ClusterClock clock;
    private final AtomicBoolean underWay = new AtomicBoolean();

    public NewKeys(String node, Keyring keyring, MetaGroup meta, ClusterClock clock) {
        this.root = Caller.local("root", node);
        this.keyring = keyring;
        this.meta = meta;
        this.clock = clock;
    }

    /** Blocks only on the state-dir. */
    public void tick() {
        Optional<Trust> temporary = keyring.trust().filter(own -> own.version() == Trust.GATHERED);
        Optional<Security> logged = meta.state().security();
        if (temporary.isEmpty() || logged.isEmpty()) {
            return;
        }
        if (isOver(logged.get(), temporary.get())) {
            try {
                keyring.replaceTemporaryTrust(logged.get().trust());
            } catch (MirachException e) {
                LOG.error("This node cannot finish the rekey: {}", e.getMessage());
            }
        } else if (meta.leads() && underWay.compareAndSet(false, true)) {
            meta.ready()
                    .thenCompose(ready -> clock.started())
                    .thenCompose(started -> log(temporary.get()))
                    .whenComplete(
                            (done, failure) -> {
                                underWay.set(false);
                                if (failure != null) {
                                    LOG.warn(
                                            "The new keys are not logged yet: {}",
                                            failure.toString());
                                }
                            });
        }
    }

    private CompletableFuture<?> log(Trust temporary) {
        CompletableFuture<?> last = CompletableFuture.completedFuture(null);
        for (TrustCommand command :
                commands(meta.state().security().orElseThrow(), temporary, clock.millis())) {
            last =
                    last.thenCompose(before -> meta.order(root, "rekey", command, clock.millis()))
                            .thenApply(MetaReply::orThrow);
        }
        return last;
    }

    /** A node that has missed the end of its rekey may find one of the keys revoked since. */
    private static boolean isOver(Security logged, Trust temporary) {
        return logged.trust().namesAllOf(temporary)
                || !Collections.disjoint(logged.revoked().keySet(), temporary.grants().keySet());
    }

    /** The revocations come first, because the last new key ends the temporary trust. */
    static List<TrustCommand> commands(Security logged, Trust temporary, long nowMs) {
        List<TrustCommand> commands = new ArrayList<>();
        if (isOver(logged, temporary)) {
            return commands;
        }
        // An unused token for a node may lie on a lost system disk.
        logged.invitations().entrySet().stream()
                .filter(
                        code ->
                                code.getValue().grant().role() == Role.NODE
                                        && code.getValue().usedBy().isEmpty())
                .forEach(
                        code ->
                                commands.add(
                                        new TrustCommand.Revoke(
                                                Security.BY_ID, Trust.idOf(code.getKey()))));
        logged.trust().grants().values().stream()
                .filter(grant -> grant.role() == Role.NODE)
                .filter(grant -> temporary.keyOf(Role.NODE, grant.name()).isEmpty())
                .forEach(
                        grant ->
                                commands.add(
                                        new TrustCommand.Revoke(Role.NODE.kind(), grant.name())));
        temporary
                .grants()
                .forEach(
                        (key, grant) -> {
                            if (!logged.trust().isNode(key)) {
                                String code = Sha256.ofText(Token.newSecret());
                                commands.add(
                                        new TrustCommand.Invite(
                                                code, new Invitation(grant, nowMs, true, "")));
                                commands.add(
                                        new TrustCommand.Redeem(code, key, grant.name(), nowMs));
                            }
                        });
        return commands;
    }
}
