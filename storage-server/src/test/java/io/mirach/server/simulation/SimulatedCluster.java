package io.mirach.server.simulation;

import io.mirach.admin.access.GrantRequest;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Project;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.server.admin.SimulatedApi;
import io.mirach.server.chunk.ChunkReply;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.SimulatedChunks;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaCommandCodec;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.node.SimulatedKeys;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.node.forming.SimulatedInit;
import io.mirach.server.security.RecoveryKeys;
import io.mirach.server.simulation.world.FakeRaft;
import io.mirach.server.simulation.world.Network;
import io.mirach.server.simulation.world.World;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/** The nodes of one seed, and the way to their API. */
final class SimulatedCluster implements FakeRaft.Observer {
    interface Order {
        void give(SimulatedApi api) throws InterruptedException;
    }

    final World world;
    final Network network;
    final FakeRaft raft;
    final Model model;
    final Isolation isolation;
    final boolean hasTenants;
    final boolean isEncrypted;
    final Vault vault;
    // When the master key was last seen disabled.
    private long disabledAtNanos = -1;
    final List<SimulatedNode> nodes = new ArrayList<>();
    final Disks disks;
    final Mailbox mailbox;
    boolean hasGivenUpACopy;
    // When each volume was last seen in the trash. A client may hear of that after the restore.
    final Map<VolumeId, Long> trashedAtNanos = new HashMap<>();
    private final Tally tally;
    private int names;
    private final Map<String, CompletableFuture<Void>> awaited = new HashMap<>();
    private Runnable afterMap = () -> {};
    private String folderName = "";

    SimulatedCluster(World world, Scenario.Kind kind, Tally tally) {
        this.hasTenants = kind == Scenario.Kind.TENANTS;
        this.isEncrypted = kind == Scenario.Kind.ENCRYPTED;
        this.vault =
                new Vault(
                        () ->
                                world.pause(
                                        world.random()
                                                .nextLong(
                                                        world.chance(0.02)
                                                                ? 3 * World.SECOND
                                                                : 20 * World.MS)));
        this.isolation = new Isolation(world);
        this.world = world;
        this.tally = tally;
        this.disks = new Disks(this);
        this.mailbox = new Mailbox(world);
        this.network = new Network(world);
        this.raft = new FakeRaft(world, network, this);
        this.model = new Model(world, raft, tally);
    }

    @Override
    public void proposedPastExhaustedDisk(ReplicatedStateMachine<?> machine, ByteBuf command) {
        if (machine instanceof ChunkStateMachine chunks) {
            String name = SimulatedChunks.nameOf(command);
            world.check(
                    !Set.of("MergeLayers", "CopyParents").contains(name),
                    () ->
                            name
                                    + " copies blocks in "
                                    + chunks.groupId()
                                    + ", though a follower has no space");
        }
    }

    @Override
    public void applied(
            ReplicatedStateMachine<?> machine, List<ByteBuf> commands, List<?> replies) {
        for (int i = 0; i < commands.size(); i++) {
            ByteBuf command = commands.get(i);
            if (replies.get(i) instanceof MetaReply reply) {
                String json = command.toString(StandardCharsets.UTF_8);
                // The CA differs between runs, and so does the folder that events name.
                String shown =
                        json.contains("privateKey") ? "secure" : json.substring(json.indexOf('{'));
                shown = shown.replace(folderName, "");
                world.trace("applies " + shown + ": " + reply.code());
                if (reply.code() == ErrorCode.OK) {
                    Commands.namesIn(json).forEach(tally.commands::add);
                    hasGivenUpACopy |=
                            json.contains("\"end-move\"") && json.contains("\"done\":false");
                }
            } else {
                String name = SimulatedChunks.nameOf(command);
                world.trace(
                        "applies "
                                + name
                                + " "
                                + ByteBufUtil.hexDump(command, 2, 8)
                                + " in "
                                + ((ChunkStateMachine) machine).groupId()
                                + ": "
                                + replies.get(i));
                tally.commands.add(name);
                if (isEncrypted && name.equals("Write")) {
                    KeyAdministrator.checkWrite(world, command);
                }
                Optional.ofNullable(awaited.remove(name)).ifPresent(step -> step.complete(null));
                if (name.equals("Open") && ((ChunkReply) replies.get(i)).code() == ErrorCode.OK) {
                    tally.moved();
                }
            }
        }
        if (machine instanceof MetadataStateMachine meta) {
            MetaState before = model.state();
            model.follow(meta.export().state(), meta.appliedPosition().index());
            afterMap.run();
            model.state().image().stream()
                    .flatMap(map -> map.volumes().values().stream())
                    .filter(volume -> volume.lifecycle().trashed().isPresent())
                    .forEach(volume -> trashedAtNanos.put(volume.id(), world.now()));
            if (isEncrypted && before.image().isPresent()) {
                KeyAdministrator.check(world, model.state());
                disabledAtNanos =
                        KeyAdministrator.isDisabled(before) ? world.now() : disabledAtNanos;
            }
            if (hasTenants && before.security().isPresent()) {
                isolation.follow(
                        before,
                        commands.stream()
                                .map(command -> MetaCommandCodec.decode(command.slice()))
                                .toList(),
                        model.state());
            }
        }
    }

    void form(Path folder, int level) {
        folderName = folder.toString();
        int count = world.random().nextInt(4, 8);
        for (int number = 1; number <= count; number++) {
            List<Path> dirs =
                    List.of(folder.resolve("n" + number + "a"), folder.resolve("n" + number + "b"));
            nodes.add(
                    new SimulatedNode(
                            world,
                            network,
                            raft,
                            mailbox,
                            number,
                            disks.add(dirs.subList(0, number <= 2 ? 2 : 1)),
                            Optional.of(folder.resolve("n" + number))
                                    .filter(any -> hasTenants || isEncrypted)));
        }
        if (isEncrypted) {
            nodes.forEach(node -> node.useKeyService(vault));
        }
        nodes.forEach(SimulatedNode::start);
        SimulatedInit.form(nodes, world.random().nextInt(2, 4), level);
    }

    /**
     * Waits until a group applies one step of a move, or for so long. A fault would rarely meet
     * these moments by chance.
     */
    void awaitStepOfMove(long nanos) {
        String step =
                world.oneOf(
                        List.of(
                                "OpenWhole",
                                "BeginMove",
                                "PutPage",
                                "Freeze",
                                "Freeze",
                                "PutWindows",
                                "Open",
                                "Open",
                                "Place"));
        world.await(awaited.computeIfAbsent(step, any -> new CompletableFuture<>()), nanos);
    }

    /** Acts once, as soon as the committed map makes a condition hold, and before any node can. */
    void atMap(BooleanSupplier condition, Runnable action) {
        afterMap =
                () -> {
                    if (condition.getAsBoolean()) {
                        afterMap = () -> {};
                        action.run();
                    }
                };
    }

    String newName(String prefix) {
        return prefix + ++names;
    }

    void log(MetaCommand command) {
        if (serving().isEmpty()) {
            throw new MirachException(ErrorCode.UNREACHABLE, "all nodes are down");
        }
        world.oneOf(serving()).log(command);
    }

    /** Only an encrypted cluster is closed: the guests of others have no keys. */
    void secure() {
        log(
                new TrustCommand.Secure(
                        Security.of(
                                map().clusterId(),
                                isEncrypted,
                                SimulatedKeys.AUTHORITY,
                                isEncrypted
                                        ? Map.of(SimulatedNode.KEY_DIGEST, Grant.ofNode("all"))
                                        : Map.of())));
    }

    /** Only a public half: making a key would take seconds. */
    void setRecoveryKey() {
        log(new TrustCommand.SetRecoveryKey(RecoveryKeys.publicHalf(++names).pem()));
    }

    void createProject(String name, Project.QuotaChange quota) {
        while (order("create project " + name, api -> api.projects().set(name, quota))
                != ErrorCode.OK) {
            world.pause(World.SECOND);
        }
    }

    /** Returns its digest. The API would draw a secret that no seed decides. */
    String newToken(String project) {
        String digest = Sha256.ofText(newName("token"));
        long nowMs = Scheduler.wallTimeMs();
        log(
                new TrustCommand.AddToken(
                        digest,
                        GrantRequest.of(Role.PLATFORM, project, project).grantAt(nowMs),
                        nowMs));
        return digest;
    }

    /** For a client of a cluster that enforces authentication. */
    Caller newOperator(String name) {
        String digest = Sha256.ofText(newName("token"));
        long nowMs = Scheduler.wallTimeMs();
        Grant grant = GrantRequest.of(Role.OPERATOR, name).grantAt(nowMs);
        log(new TrustCommand.AddToken(digest, grant, nowMs));
        return Caller.of(digest, grant, name);
    }

    boolean wasKeyDisabledSince(long nanos) {
        return disabledAtNanos >= nanos || KeyAdministrator.isDisabled(model.state());
    }

    /** The newest committed map. */
    ClusterImage map() {
        return model.state().image().orElseThrow();
    }

    ClusterLevel level() {
        return model.state().level();
    }

    List<SimulatedNode> serving() {
        return nodes.stream().filter(SimulatedNode::serves).toList();
    }

    List<UUID> soundDisks() {
        return nodes.stream().flatMap(node -> node.disks().stream()).toList();
    }

    /** Gives an order to a node that believes it leads, and waits for the outcome. */
    ErrorCode order(String what, Order order) {
        return order(Optional.empty(), what, order);
    }

    ErrorCode order(Optional<String> token, String what, Order order) {
        List<SimulatedNode> leaders = serving().stream().filter(SimulatedNode::leads).toList();
        if (leaders.isEmpty()) {
            return ErrorCode.NOT_LEADER;
        }
        SimulatedNode node = world.oneOf(leaders);
        return attempt(
                what,
                () -> {
                    SimulatedApi api = node.api(token, what);
                    node.process()
                            .call(
                                    () -> {
                                        order.give(api);
                                        return null;
                                    });
                });
    }

    /** Any refusal is fine, but an internal error is a violation. */
    ErrorCode attempt(String what, Runnable action) {
        world.trace("begins: " + what);
        ErrorCode code = ErrorCode.OK;
        try {
            action.run();
        } catch (MirachException | CompletionException e) {
            code = FutureFailure.named(e).code();
            world.remark(e.getMessage());
            if (code == ErrorCode.INTERNAL) {
                world.fail(e);
            }
        }
        world.trace("ends: " + what + ": " + code);
        return code;
    }
}
