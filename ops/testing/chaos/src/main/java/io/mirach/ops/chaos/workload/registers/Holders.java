package io.mirach.ops.chaos.workload.registers;

import io.mirach.admin.DetachRequest;
import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.Attachment;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.History;
import io.mirach.tls.Credentials;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/**
 * The clients that have one volume, alone or shared, and those that it was taken from, which go on
 * as if it had not been. Confined to one thread, but for {@link #all}.
 */
public final class Holders implements AutoCloseable {
    private static final String SECRET = "chaos";
    private static final int SHARERS = 3;
    // Longer than a migration takes here, for nodes of a release that ends one by time.
    private static final Duration WINDOW = Duration.ofMinutes(10);

    private final String volume;
    private final Cluster cluster;
    private final History history;
    private final Random random;
    private final Pace pace;
    private final Consumer<Holder> beginWork;
    private final EventLoops loops = EventLoops.start("chaos-clients", 1);
    // Who may use the volume now; more than one only if it is shared.
    private volatile List<Holder> holding = List.of();
    // Of those that may no more, the latest; the others have ended.
    private List<Holder> fenced = List.of();
    private boolean shared;
    private int gateways;
    private int attachments;

    /**
     * @param beginWork has a new holder work until it is closed
     */
    Holders(
            String volume,
            Cluster cluster,
            History history,
            Random random,
            Pace pace,
            Consumer<Holder> beginWork) {
        this.volume = volume;
        this.cluster = cluster;
        this.history = history;
        this.random = random;
        this.pace = pace;
        this.beginWork = beginWork;
    }

    /** Never empty after {@link #begin}. Any thread. */
    List<Holder> all() {
        return holding;
    }

    /** Attaches the volume, which nobody has, for one client alone; its work is yet to begin. */
    Holder begin() throws InterruptedException {
        Holder first = attach(newGateway(), AttachOptions.of(Attachment.Mode.READ_WRITE));
        holding = List.of(first);
        return first;
    }

    /** Another client has it alone from now on. */
    public String takeOver() throws InterruptedException {
        Holder before = holding.get(0);
        AttachOptions alone = AttachOptions.of(Attachment.Mode.READ_WRITE);
        AttachOptions forced = AttachOptions.forced(Attachment.Mode.READ_WRITE);
        // With others beside it, not even the same owner gets it for itself.
        switch (shared ? 1 : random.nextInt(3)) {
            case 0 -> replaceAll(attach(before.gateway(), alone));
            case 1 -> replaceAll(attach(newGateway(), forced));
            default -> {
                detach(before);
                replaceAll(attach(newGateway(), alone));
            }
        }
        shared = false;
        return "taken over";
    }

    /** A recovery has detached the volume, so another client gets it without force. */
    public void attachAfterRecovery() throws InterruptedException {
        replaceAll(attach(newGateway(), AttachOptions.of(Attachment.Mode.READ_WRITE)));
        shared = false;
    }

    private void replaceAll(Holder next) {
        List<Holder> before = holding;
        holding = List.of(next);
        fence(before);
        beginWork.accept(next);
    }

    /** Two clients have it for a while, as when a guest moves; then one of them alone. */
    public String migrate() throws InterruptedException {
        if (shared) {
            takeOver();
        }
        Holder from = holding.get(0);
        int end = random.nextInt(3);
        Holder to = attach(newGateway(), AttachOptions.migrating(WINDOW));
        cluster.clock().pause(Duration.ofMillis(500 + random.nextInt(1_001)));
        Holder leaving = end == 2 ? to : from;
        if (end != 0) {
            detach(leaving);
        }
        holding = List.of(end == 2 ? from : to);
        beginWork.accept(to);
        if (end == 0) {
            cluster.await(
                    "the destination's first write to fence the source",
                    () -> to.isGone(from.epoch()));
        }
        fence(List.of(leaving));
        return switch (end) {
            case 0 -> "migrated by the destination's first write";
            case 1 -> "migrated";
            default -> "migration called off";
        };
    }

    /** Several have it from now on; or, if they do already, another one in the place of one. */
    public String share() throws InterruptedException {
        if (!shared) {
            Holder first = attach(newGateway(), AttachOptions.forced(Attachment.Mode.SHARED));
            shared = true;
            replaceAll(first);
            while (holding.size() < SHARERS) {
                join(newGateway());
            }
            return "shared by " + SHARERS;
        }
        Holder leaving = holding.get(random.nextInt(SHARERS));
        boolean resumes = random.nextBoolean();
        List<Holder> staying = new ArrayList<>(holding);
        staying.remove(leaving);
        if (!resumes) {
            detach(leaving);
        }
        holding = List.copyOf(staying);
        join(resumes ? leaving.gateway() : newGateway());
        fence(List.of(leaving));
        return resumes ? "a sharer resumed" : "a sharer evicted";
    }

    private void join(String gateway) throws InterruptedException {
        Holder next = attach(gateway, AttachOptions.of(Attachment.Mode.SHARED));
        List<Holder> all = new ArrayList<>(holding);
        all.add(next);
        holding = List.copyOf(all);
        beginWork.accept(next);
    }

    private void detach(Holder holder) {
        cluster.admin().detach(volume, new DetachRequest(true, Optional.of(holder.gateway())));
    }

    /** They can do nothing any more; what they try is to show that. */
    private void fence(List<Holder> before) {
        before.forEach(holder -> history.fenced(holder.epoch()));
        fenced.forEach(Holder::close);
        fenced = before;
    }

    private String newGateway() {
        return "chaos-" + ++gateways;
    }

    private Holder attach(String gateway, AttachOptions options) throws InterruptedException {
        Credentials credentials = cluster.credentialsOf(gateway);
        MirachClientConfig config =
                MirachClientConfig.of(cluster.endpoints(), gateway, "chaos", SECRET)
                        .with(credentials);
        MirachClient client =
                Awaiting.result(MirachClients.connect(config, loops), "a client to connect");
        try {
            AttachedVolume attached =
                    Awaiting.result(client.attach(volume, options), "the attachment");
            return new Holder(
                    "client-" + ++attachments,
                    gateway,
                    client,
                    attached,
                    loops,
                    credentials,
                    cluster::cipherOf,
                    history,
                    pace,
                    random);
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    @Override
    public void close() {
        fenced.forEach(Holder::close);
        holding.forEach(Holder::close);
        loops.close();
    }
}
