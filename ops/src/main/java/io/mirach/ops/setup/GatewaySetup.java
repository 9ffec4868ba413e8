package io.mirach.ops.setup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.client.transport.NodeAddress;
import io.mirach.gateway.GatewayConfig;
import io.mirach.gateway.GatewayConfigFile;
import io.mirach.gateway.GatewayJoin;
import io.mirach.model.trust.Trust;
import io.mirach.nbd.NbdAddress;
import io.mirach.ops.doctor.Doctor;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Configures, joins and starts this machine's gateway. Blocks. */
final class GatewaySetup {
    private final Machine machine;
    private final JoinCode token;
    private final Service service;

    GatewaySetup(Machine machine, JoinCode token) {
        this.machine = machine;
        this.token = token;
        this.service = new Service(machine, "gateway");
    }

    /** For a gateway that the operator runs. Returns the result for the user. */
    String joinOnly(Path file) {
        GatewayConfig config = GatewayConfigFile.read(file);
        GatewayJoin.Joined joined = GatewayJoin.redeem(token, config);
        if (joined.newKey()) {
            machine.tell(
                    "its key was revoked, so it has a new one; if the gateway runs, restart it");
        }
        return result(config, joined);
    }

    /** Returns the result for the user, once volumes can be attached here. */
    String run() throws IOException, InterruptedException {
        ManagedConfig file = service.config();
        boolean running = service.isRunning();
        boolean kept = file.isKept(running || service.hasJoined());
        if (kept && !service.isInstalled()) {
            machine.tell("there is no systemd unit for the gateway, so start it yourself");
            return joinOnly(file.file());
        }
        service.requireInstalled();
        GatewayConfig config = kept ? keep(file) : generate(file);
        if (lostCluster(config).isPresent()) {
            // A running gateway would go on with the nodes' old keys.
            service.stop();
            config = withNewEndpoints(file);
        }
        machine.makePrivate(machine.host().file("/var/lib/mirach"));
        GatewayJoin.Joined joined = redeem(config);
        if (joined.newKey()) {
            service.stop();
        }
        Path mark = GatewayJoin.registrationMark(config.stateDir());
        boolean starts = !service.isRunning();
        if (starts) {
            Files.deleteIfExists(mark);
        }
        service.start();
        if (config.listens()) {
            service.await(
                    () ->
                            Files.exists(mark)
                                    ? Optional.empty()
                                    : Optional.of("the gateway to register"));
        }
        return result(config, joined);
    }

    /** Its trust, if that names none of the token's nodes: after a rekey, or of another cluster. */
    private Optional<Trust> lostCluster(GatewayConfig config) {
        return Keyring.open(config.stateDir())
                .trust()
                .filter(known -> !Tokens.isFrom(known, token));
    }

    private GatewayConfig withNewEndpoints(ManagedConfig file)
            throws IOException, InterruptedException {
        if (file.state() == ManagedConfig.State.GENERATED) {
            ObjectNode settings = file.settings();
            Tokens.check(token).endpoints().forEach(settings.putArray("endpoints")::add);
            service.write(file.file(), ManagedConfig.text(settings));
        }
        return GatewayConfigFile.read(file.file());
    }

    private static String result(GatewayConfig config, GatewayJoin.Joined joined) {
        return "gateway " + config.name() + " has joined cluster " + joined.clusterId();
    }

    private GatewayConfig keep(ManagedConfig file) {
        GatewayConfig config = GatewayConfigFile.read(file.file());
        machine.tell("using " + file.file() + " as it is");
        check(config);
        return config;
    }

    private GatewayConfig generate(ManagedConfig file) throws IOException, InterruptedException {
        if (new Service(machine, "backup").hasJoined()) {
            machine.tell(WorkerSetup.BESIDE_GUESTS);
        }
        JoinCheckView invited;
        try {
            invited = Tokens.check(token);
        } catch (MirachException e) {
            if (e.code() != ErrorCode.UNAUTHENTICATED
                    || file.state() != ManagedConfig.State.GENERATED) {
                throw e;
            }
            // An interrupted run may have used the token. Joining will tell.
            return keep(file);
        }
        if (invited.grant().runsBackups()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "this token is for a backup worker, which also needs keys and credentials")
                    .withRemedy(
                            "run 'mirach backup setup' on a node, or configure the worker by hand: see docs/backup.md");
        }
        ObjectNode settings = settings(invited.grant().name(), invited.endpoints(), service);
        settings.putArray("listen")
                .add("unix:///run/mirach/nbd.sock")
                .add("tcp://127.0.0.1:10809")
                .add("nvme://127.0.0.1:4420");
        GatewayConfig config = ManagedConfig.parse(settings, GatewayConfigFile::read);
        check(config);
        service.write(file.file(), ManagedConfig.text(settings));
        return config;
    }

    /** The settings that a gateway and a backup worker share. */
    static ObjectNode settings(String name, List<String> endpoints, Service service) {
        ObjectNode settings = ManagedConfig.newSettings().put("name", name);
        endpoints.forEach(settings.putArray("endpoints")::add);
        return settings.put("state-dir", service.stateDir().toString());
    }

    private void check(GatewayConfig config) {
        Optional<Trust> other =
                lostCluster(config)
                        .filter(
                                known ->
                                        !Tokens.check(token)
                                                .clusterId()
                                                .equals(Optional.of(known.clusterId())));
        if (other.isPresent()) {
            throw new MirachException(
                            ErrorCode.WRONG_CLUSTER,
                            "this gateway belongs to cluster "
                                    + other.get().clusterId()
                                    + ", and knows none of the token's nodes")
                    .withRemedy(
                            "to start over, run 'mirach reset gateway'; if it is the same cluster, run 'mirach gateway join'");
        }
        List<NodeAddress> ports = new ArrayList<>();
        for (NbdAddress address : config.listen()) {
            if (address instanceof NbdAddress.Tcp tcp) {
                ports.add(new NodeAddress(tcp.host(), tcp.port()));
            }
        }
        config.listenNvme()
                .forEach(
                        nvme ->
                                ports.add(
                                        new NodeAddress(nvme.ip().getHostAddress(), nvme.port())));
        machine.tell("checking this machine for gateway " + config.name());
        Doctor.beforeGateway(ports, config.stateDir(), token.endpoints())
                .requireNoError(machine.err());
    }

    private GatewayJoin.Joined redeem(GatewayConfig config) {
        try {
            return GatewayJoin.redeem(token, config);
        } catch (MirachException e) {
            return new GatewayJoin.Joined(
                    Tokens.joinedEarlier(machine, config.stateDir(), token, e), false);
        }
    }
}
