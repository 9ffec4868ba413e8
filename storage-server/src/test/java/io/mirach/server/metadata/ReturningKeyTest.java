package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.nbdGateway;
import static io.mirach.server.metadata.Tenancy.ROOT;
import static io.mirach.server.metadata.Tenancy.enrol;
import static io.mirach.server.metadata.Tenancy.enrolled;
import static io.mirach.server.metadata.Tenancy.grant;
import static io.mirach.server.metadata.Tenancy.invite;
import static io.mirach.server.metadata.Tenancy.project;
import static io.mirach.server.metadata.Tenancy.redeem;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Gateway;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReturningKeyTest {
    private final Tenancy cluster = new Tenancy();
    private Caller red;
    private Caller blue;

    @BeforeEach
    void start() {
        for (MetaCommand command : List.of(project("red"), project("blue"))) {
            cluster.order(ROOT, command).orThrow();
        }
        cluster.settle();
        red = platform("red");
        blue = platform("blue");
    }

    private Caller platform(String project) {
        Grant grant = grant(Role.PLATFORM, project, project);
        Caller caller = Caller.of(Sha256.ofText("token " + project), grant, "");
        cluster.order(ROOT, invite(project, grant)).orThrow();
        cluster.order(caller, redeem(project, caller)).orThrow();
        return caller;
    }

    private Caller joined(Caller platform, String key, String name) {
        Caller gateway = enrolled(key, name);
        cluster.order(platform, enrol(gateway, platform.name())).orThrow();
        cluster.order(gateway, new NodeCommand.AddGateway(MetaFixtures.nvmeGateway(name)))
                .orThrow();
        return gateway;
    }

    @Test
    void aKeyThatCameBackUnderAnotherNameDoesNotSpeakForItsFormerName() {
        Caller former = joined(red, "red's key", "hv");
        cluster.order(red, new NodeCommand.RemoveGateway("hv")).orThrow();
        joined(red, "red's key", "hv2");
        joined(blue, "blue's key", "hv");

        Gateway late = nbdGateway("hv", "red-host", List.of("nbd://127.0.0.1:1"));
        cluster.order(former, new NodeCommand.AddGateway(late));

        assertThat(cluster.image().gateways().get("hv")).isEqualTo(MetaFixtures.nvmeGateway("hv"));
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void onlyAnAdministratorCancelsACodeByRemovingItsGateway(boolean byPlatform, boolean force) {
        joined(red, "old key", "hv");
        cluster.order(ROOT, invite("code", Grant.forOrdersOf("blue", "hv"))).orThrow();

        cluster.order(
                        byPlatform ? red : ROOT,
                        force
                                ? new NodeCommand.EvictGateway("hv", "")
                                : new NodeCommand.RemoveGateway("hv"))
                .orThrow();

        Caller next = enrolled("new key", "hv");
        assertThat(cluster.order(next, redeem("code", next)).code())
                .isEqualTo(byPlatform ? ErrorCode.OK : ErrorCode.UNAUTHENTICATED);
    }
}
