package io.mirach.ops.setup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.backup.BackupClient;
import io.mirach.gateway.GatewayConfig;
import io.mirach.gateway.GatewayConfigFile;
import io.mirach.gateway.GatewayJoin;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** Configures, joins and starts this machine's backup worker. Blocks. */
final class WorkerSetup {
    static final String BESIDE_GUESTS =
            "warning: this machine serves guests and has the backup worker. Whoever breaks out of a guest here can read every volume, and gets the backup keys and the store's credentials. Protect the store with object lock; see docs/backup-stores.md";

    private final Service service;
    private final AdminClient admin;
    private final boolean edited;
    private final ObjectNode settings;
    private final GatewayConfig config;
    private final boolean authorized;

    /** Reads and checks, and changes nothing. */
    WorkerSetup(Service service, AdminClient admin) throws IOException {
        this.service = service;
        this.admin = admin;
        ManagedConfig file = service.config();
        this.edited = file.state() == ManagedConfig.State.EDITED;
        if (edited) {
            this.config = GatewayConfigFile.read(file.file());
            this.settings = file.settings();
        } else {
            this.settings =
                    generated(
                            service, admin.nodes().stream().map(NodeSummary::httpAddress).toList());
            this.config = ManagedConfig.parse(settings, GatewayConfigFile::read);
        }
        this.authorized = isAuthorized(config, admin);
    }

    /** The generated settings, with the addresses that the nodes have now. */
    static ObjectNode generated(Service service, List<String> endpoints) throws IOException {
        ManagedConfig file = service.config();
        if (file.state() == ManagedConfig.State.MISSING) {
            ObjectNode settings =
                    GatewaySetup.settings("backup-" + Machine.hostName(), endpoints, service);
            settings.putObject("backups")
                    .put("keys", file.file().resolveSibling("keys").toString());
            return settings;
        }
        ObjectNode settings = file.settings();
        endpoints.forEach(settings.putArray("endpoints")::add);
        return settings;
    }

    static void warnIfHypervisor(Machine machine) throws IOException, InterruptedException {
        Service gateway = new Service(machine, "gateway");
        if (gateway.config().isKept(gateway.hasJoined() || gateway.isRunning())
                && GatewayConfigFile.read(gateway.config().file()).listens()) {
            machine.tell(BESIDE_GUESTS);
        }
    }

    /** Fails if the worker belongs to another cluster, or would be a second one. */
    private static boolean isAuthorized(GatewayConfig config, AdminClient admin) {
        Keyring keyring = Keyring.open(config.stateDir());
        Optional<UUID> joined = keyring.trust().map(Trust::clusterId);
        if (joined.isPresent() && !joined.equals(admin.cluster().clusterId())) {
            throw new MirachException(
                            ErrorCode.WRONG_CLUSTER,
                            "this machine's backup worker belongs to cluster " + joined.get())
                    .withRemedy("to start over, run 'mirach reset backup'");
        }
        String own = keyring.key().map(key -> Trust.idOf(Sha256.ofKey(key.getPublic()))).orElse("");
        List<AccessView> workers =
                new AccessClient(admin)
                        .all().stream()
                                .filter(
                                        each ->
                                                each.kind() == AccessView.Kind.KEY
                                                        && each.backups().orElse(false))
                                .toList();
        // Any worker gets any job, so one without the others' keys and credentials would fail
        // theirs.
        if (!workers.isEmpty() && workers.stream().noneMatch(each -> each.id().equals(own))) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the cluster already has the backup worker " + workers.get(0).name())
                    .withRemedy(
                            "run this command on that worker's machine. If it is lost, first run 'mirach gateway rm "
                                    + workers.get(0).name()
                                    + "'. For a second worker, see docs/backup.md");
        }
        return !workers.isEmpty();
    }

    Path keys() {
        return Path.of(required("backups", "keys"));
    }

    private String required(String... key) {
        JsonNode value = settings.at("/" + String.join("/", key));
        if (!value.isTextual()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            service.config().file()
                                    + " was edited, and lacks "
                                    + String.join(".", key))
                    .withRemedy(
                            "add that setting, restart "
                                    + service.unit()
                                    + ", and run this command again; see docs/backup-stores.md");
        }
        return value.asText();
    }

    void configure(StoreAccess access, String store) throws IOException, InterruptedException {
        if (access.isDirectory()) {
            access.allowDirectory(store);
        } else if (edited) {
            required("backups", "stores", store, "credentials-file");
        } else {
            access.saveCredentials(
                    store,
                    settings.withObjectProperty("backups")
                            .withObjectProperty("stores")
                            .withObjectProperty(store));
        }
        service.machine().makePrivate(keys());
        if (edited) {
            service.machine()
                    .tell(
                            "using "
                                    + service.config().file()
                                    + " and the credentials that it names as they are");
        } else {
            service.write(service.config().file(), ManagedConfig.text(settings));
        }
    }

    /** False after a rekey. */
    private boolean knowsNodes() {
        List<String> known =
                Keyring.open(config.stateDir()).trust().stream()
                        .flatMap(trust -> trust.grants().keySet().stream())
                        .map(Trust::idOf)
                        .toList();
        return new AccessClient(admin)
                .all().stream()
                        .anyMatch(each -> each.role() == Role.NODE && known.contains(each.id()));
    }

    /** Returns once the worker asks the cluster for jobs. */
    void start() throws IOException, InterruptedException {
        if (!authorized || !knowsNodes()) {
            service.stop();
            service.machine().makePrivate(service.machine().host().file("/var/lib/mirach"));
            // The token replaces only this worker's own key, whose join was interrupted or
            // outdated.
            GrantRequest grant =
                    new GrantRequest(
                            Role.GATEWAY,
                            config.name(),
                            List.of(),
                            List.of(),
                            OptionalLong.empty(),
                            Optional.of(authorized),
                            Optional.empty(),
                            Optional.of(true));
            GatewayJoin.redeem(
                    JoinCode.parse(
                            Role.GATEWAY.kind(), new AccessClient(admin).invite(grant).code()),
                    config);
        }
        service.start();
        service.await(
                () ->
                        new BackupClient(admin).summary().workers().contains(config.name())
                                ? Optional.empty()
                                : Optional.of("the backup worker to start"));
    }
}
