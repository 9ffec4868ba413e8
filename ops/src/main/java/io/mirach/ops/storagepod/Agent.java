package io.mirach.ops.storagepod;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeView;
import io.mirach.admin.PgView;
import io.mirach.protocol.MirachException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The work of a storage pod's sidecar. Only {@link #isReady} may be called by other threads. */
final class Agent {
    static final String STATEFUL_SET = "mirach-storage";
    static final String SHARED = "mirach-cluster";
    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

    private final AdminClient admin;
    private final Path stateDir;
    private final int placementGroups;
    private final Function<String, Entries> secrets;
    private final Function<String, Entries> configMaps;
    // The start of the node's process that has seen all groups healthy.
    private long caughtUpStartMs = -1;
    private String logged = "";
    private volatile boolean ready;

    Agent(
            Path adminSocket,
            int placementGroups,
            Function<String, Entries> secrets,
            Function<String, Entries> configMaps) {
        this.admin = AdminClient.ofSocket(adminSocket);
        this.stateDir = Objects.requireNonNull(adminSocket.toAbsolutePath().getParent());
        this.placementGroups = placementGroups;
        this.secrets = secrets;
        this.configMaps = configMaps;
    }

    boolean isReady() {
        return ready;
    }

    /** Takes the steps that are due, and returns the state in words. Blocks. */
    String round() {
        String state;
        try {
            state = work(admin.node());
        } catch (MirachException e) {
            ready = false;
            state = String.valueOf(e.getMessage());
        }
        state = (ready ? "ready: " : "not ready: ") + state;
        if (!state.equals(logged)) {
            LOG.info("{}", state);
            logged = state;
        }
        return state;
    }

    private String work(NodeView self) {
        Joining joining =
                new Joining(admin, self, stateDir, secrets.apply(SHARED), placementGroups);
        Optional<String> waiting = joining.step();
        if (waiting.isPresent()) {
            ready = false;
            return waiting.get();
        }
        List<PgView> groups = admin.placementGroups();
        // A volume begins in the groups that exist when it is created.
        boolean created =
                groups.stream().anyMatch(group -> group.id() > 0)
                        && groups.stream()
                                .noneMatch(group -> group.state() == PgView.Condition.CREATING);
        if (created
                && groups.stream().allMatch(group -> group.state() == PgView.Condition.HEALTHY)) {
            caughtUpStartMs = self.startedAtMs();
        }
        // It stays ready when another node fails, so that Kubernetes shows which one did.
        ready = caughtUpStartMs == self.startedAtMs();
        if (groups.stream()
                .anyMatch(
                        group ->
                                group.id() == 0
                                        && group.leader().equals(Optional.of(self.name())))) {
            try {
                joining.admitOthers();
                if (created) {
                    DriverAccess.publish(
                            admin, configMaps.apply("mirach"), secrets.apply("mirach-token"));
                    BackupWorkers.admit(admin, secrets.apply(BackupWorkers.SECRET));
                }
            } catch (MirachException e) {
                return "retrying to publish tokens: " + e.getMessage();
            }
        }
        return ready
                ? "member of cluster " + self.clusterId().orElseThrow()
                : "waiting until all placement groups are healthy; see 'mirach status'";
    }
}
