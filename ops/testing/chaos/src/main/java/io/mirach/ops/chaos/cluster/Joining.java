package io.mirach.ops.chaos.cluster;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.tls.Credentials;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Lets nodes, an administrator and gateways into a closed cluster, as the manual's commands do. */
final class Joining {
    // Longer than the furthest jump of a clock.
    private static final Duration TOKEN_LIFE = Duration.ofDays(3650);

    private Joining() {}

    /** Forms a cluster of nodes that answer; returns the administrator's credentials. */
    static Credentials found(List<ClusterNode> nodes, int placementGroups) {
        AccessClient first = new AccessClient(nodes.get(0).adminSocket());
        List<String> codes =
                first.found(new FoundRequest(nodes.size(), placementGroups, Optional.empty()))
                        .codes();
        for (int i = 1; i < nodes.size(); i++) {
            new AccessClient(nodes.get(i).adminSocket())
                    .joinNode(new NodeJoinRequest(codes.get(i - 1)));
        }
        String token =
                first.createToken(
                                new GrantRequest(
                                        Role.ADMIN,
                                        "chaos",
                                        List.of(),
                                        List.of(),
                                        OptionalLong.of(TOKEN_LIFE.toMillis()),
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.empty()))
                        .token();
        return Credentials.ofUser(
                Token.parse(token).orElseThrow(), Pem.certificates(first.authority().pem()));
    }

    static GrantRequest asGateway(String name) {
        return GrantRequest.of(Role.GATEWAY, name, Grant.ALL_PROJECTS);
    }

    static GrantRequest asWorker(String name) {
        return new GrantRequest(
                Role.GATEWAY,
                name,
                List.of(),
                List.of(),
                OptionalLong.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(true));
    }

    /** Gives a gateway a key, in its state-dir. */
    static Keyring joinGateway(AdminClient admin, GrantRequest grant, Path stateDir) {
        Keyring keyring = Keyring.open(stateDir);
        JoinCode code =
                JoinCode.parse(Role.GATEWAY.kind(), new AccessClient(admin).invite(grant).code());
        JoinView joined =
                AccessClient.of(code)
                        .join(
                                new JoinRequest(
                                        code.secret(),
                                        grant.name(),
                                        Pem.of(keyring.makeKey().getPublic()),
                                        List.of(),
                                        Optional.empty()));
        keyring.join(joined.trust(), joined.certificate());
        return keyring;
    }
}
