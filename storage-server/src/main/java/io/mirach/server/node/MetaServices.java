package io.mirach.server.node;

import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.RoleChange;
import io.mirach.server.admin.ClusterAdmin;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.BlockQueries;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.cluster.Complaints;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.SealTerms;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.cluster.observation.HeartbeatReply;
import io.mirach.server.cluster.observation.LoneReplicas;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.history.Recorder;
import io.mirach.server.keys.DataKeyRequests;
import io.mirach.server.keys.KeyProbes;
import io.mirach.server.keys.KeyService;
import io.mirach.server.maintenance.Certification;
import io.mirach.server.maintenance.Comparisons;
import io.mirach.server.maintenance.MissedDeletions;
import io.mirach.server.maintenance.ProofLedger;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.maintenance.Verification;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.move.MoveDriver;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.placement.Step;
import io.mirach.server.probation.Ranks;
import io.mirach.server.reconcile.GroupSteps;
import io.mirach.server.reconcile.Reconciler;
import io.mirach.server.reconcile.VolumeSteps;
import io.mirach.server.recovery.Stocktaking;
import io.mirach.server.transport.RequestHandler;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Keyring;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * What a node needs to lead the meta group: observations of the others, plans, the reconciler and
 * the answers to orders. Every node has them ready. Wiring only. Thread-safe.
 */
final class MetaServices implements MetadataStateMachine.Listener {
    private final ClusterLinks links;
    private final MetaGroup meta;
    private final NodeObservations observations;
    private final AttachmentTerms terms;
    private final Comparisons comparisons;
    private final Scrubs scrubs;
    private final StoredBytesSurvey survey;
    private final Recorder recorder;
    private final ClusterService service;
    private final MetaLeadership leadership;
    private final Stocktaking stocktaking;
    private final Reconciler reconciler;
    private final boolean feedsSyslog;
    private final Executor keys;
    private final KeyService keyService;
    private final KeyProbes keyProbes;

    MetaServices(
            NodeConfig config,
            StorageNode self,
            ClusterLinks links,
            MetaGroup meta,
            MemberThreads threads) {
        this.keyService = threads.keyService;
        this.links = links;
        this.feedsSyslog = config.security().auditSyslog().isPresent();
        this.keys = threads.keys;
        this.meta = meta;
        this.observations =
                new NodeObservations(
                        Scheduler::nanoTime, () -> links.map().topology().nodes().size());
        this.keyProbes = new KeyProbes(keyService, observations, links.connections());
        this.terms = new AttachmentTerms(config.attachmentTerm(), Scheduler::nanoTime);
        GroupOrders groupOrders = new GroupOrders(links.routing());
        Verification verification =
                new Verification(
                        links.map()::image,
                        links.connections()::request,
                        observations,
                        groupOrders,
                        threads.reconcile);
        ProofLedger ledger = new ProofLedger(meta);
        this.comparisons = new Comparisons(verification, ledger, links.security().clock()::millis);
        Certification certification =
                new Certification(comparisons::certify, observations, ledger, Scheduler::nanoTime);
        this.scrubs =
                new Scrubs(
                        comparisons::scrub,
                        observations,
                        meta::propose,
                        config.replication().scrubEvery(),
                        Scheduler::nanoTime);
        this.survey = new StoredBytesSurvey(links.connections()::request, observations);
        this.recorder =
                new Recorder(
                        self.name(),
                        links.map()::topology,
                        observations,
                        links.connections()::request,
                        links.security().clock()::millis,
                        threads.history);
        MoveDriver moves = new MoveDriver(meta, groupOrders, observations);
        MissedDeletions missedDeletions =
                new MissedDeletions(
                        meta::state,
                        groupOrders::volumes,
                        groupOrders::log,
                        Scheduler::nanoTime,
                        moves::tidy);
        this.leadership =
                new MetaLeadership(
                        observations,
                        terms,
                        certification,
                        scrubs,
                        missedDeletions,
                        moves,
                        new SealTerms(Scheduler::nanoTime),
                        config,
                        links.security().clock());
        this.stocktaking = new Stocktaking(groupOrders::volumes, meta::propose, groupOrders::log);
        // The published map follows a moment later, and steps must not be behind their plan.
        Supplier<ClusterImage> planned = () -> meta.state().image().orElseGet(links.map()::image);
        VolumeSteps volumeSteps =
                new VolumeSteps(planned, meta, links.routing(), new LoneReplicas(observations));
        GroupSteps groupSteps =
                new GroupSteps(planned, meta, links.connections(), observations, certification);
        this.reconciler =
                new Reconciler(
                        () -> meta.ready().thenCompose(ready -> links.security().clock().started()),
                        this::plan,
                        step -> step.takenBy(volumeSteps, groupSteps),
                        threads.reconcile);
        this.service =
                new ClusterService(
                        self, links.map(), meta, observations, terms, links.security().clock());
    }

    /**
     * @param lastAnswer what the meta leader last said to this node
     */
    ClusterAdmin admin(Supplier<Optional<HeartbeatReply>> lastAnswer) {
        return new ClusterAdmin(
                new ClusterAdmin.Parts(
                        links.map(),
                        meta,
                        observations,
                        terms,
                        service,
                        survey,
                        recorder,
                        new BlockQueries(links.routing()),
                        comparisons,
                        scrubs,
                        leadership,
                        lastAnswer,
                        links.connections(),
                        feedsSyslog,
                        links.security().clock(),
                        keyService));
    }

    Map<Opcode, RequestHandler> handlers(
            Authenticator.Refusals refusals, Complaints.Accused accused) {
        Map<Opcode, RequestHandler> handlers = new EnumMap<>(service.handlers(refusals));
        handlers.putAll(
                new Complaints(links.map(), meta, observations.ranks(), accused)
                        .handlers(refusals));
        handlers.putAll(
                new DataKeyRequests(
                                meta,
                                keyService,
                                observations.keyTroubles(),
                                links.security().clock())
                        .handlers(refusals));
        return handlers;
    }

    private List<Step> plan() {
        if (meta.awaitsMigration()) {
            return List.of();
        }
        // By one state: its moves say which groups get the orders that its map asks for.
        MetaState state = meta.state();
        stocktaking.tend(state, observations);
        keyProbes.tend(state);
        return state.image().isEmpty() ? List.of() : leadership.plan(state);
    }

    /** Empty unless this node leads. */
    Optional<Ranks> ranks() {
        return meta.leads() ? Optional.of(observations.ranks().ranks()) : Optional.empty();
    }

    Recorder recorder() {
        return recorder;
    }

    Reconciler reconciler() {
        return reconciler;
    }

    @Override
    public void applied(ClusterImage image) {
        links.map().publish(image);
    }

    @Override
    public void reached(MetaState state, long index) {
        boolean rested = meta.awaitsMigration();
        meta.reached(state, index);
        if (rested && !meta.awaitsMigration()) {
            reconciler.wake();
        }
        Keyring keyring = links.security().keyring();
        if (state.security()
                .filter(known -> known.trust().version() > keyring.trustVersion())
                .isPresent()) {
            // It goes to the disk, and this is the apply thread.
            Scheduler.executeUnlessStopped(
                    keys,
                    () -> meta.state().security().map(Security::trust).ifPresent(keyring::adopt));
        }
    }

    @Override
    public void roleChanged(RoleChange change) {
        if (leadership.roleChanged(change)) {
            service.upgrade().forgetPrograms();
            meta.begun(change.term());
            reconciler.wake();
        }
    }
}
