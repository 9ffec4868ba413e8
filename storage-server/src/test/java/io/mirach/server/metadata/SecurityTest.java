package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.grantOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.admin.access.GrantRequest;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Invitation;
import io.mirach.server.metadata.trust.Security;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Codes, grants and the audit log, as the meta group applies and stores them. */
class SecurityTest {
    private static final long DAY_MS = 86_400_000;
    private static final String CODE = Sha256.ofText("code");
    private static final String KEY = Sha256.ofText("key");
    private static final String OTHER = Sha256.ofText("other");
    private static final Caller ROOT = Caller.local("root", "node-1");
    private static final Security FIRST =
            Security.of(
                    new UUID(1, 1),
                    true,
                    new Authority("certificates", "", "PRIVATE", Optional.empty()),
                    Map.of(Sha256.ofText("node"), Grant.ofNode("node-1")));

    private MetaState state =
            MetaFixtures.after(MetaFixtures.form(), new TrustCommand.Secure(FIRST));

    /** Through the log's codec. */
    private ErrorCode apply(MetaCommand command) {
        MetaTransition done =
                MetaTransition.apply(
                        state, MetaCommandCodec.decode(MetaCommandCodec.encodeNew(command)));
        state = done.next();
        return done.reply().code();
    }

    private Trust trust() {
        return state.security().orElseThrow().trust();
    }

    private ErrorCode invite(Grant grant, boolean replace) {
        return apply(new TrustCommand.Invite(CODE, new Invitation(grant, 0, replace, "")));
    }

    private static Grant user(Role role) {
        return grantOf(role, "alice", List.of(), List.of(), 1000);
    }

    @Test
    void aCodeWorksForOneKeyAndOneNameForOneDay() {
        invite(Grant.ofNode("node-2"), false);

        assertThat(apply(new TrustCommand.Redeem(CODE, KEY, "node-2", DAY_MS)))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(apply(new TrustCommand.Redeem(CODE, KEY, "node-3", 1)))
                .isEqualTo(ErrorCode.CONFLICT);
        assertThat(apply(new TrustCommand.Redeem(CODE, KEY, "", 1))).isEqualTo(ErrorCode.CONFLICT);
        assertThat(apply(new TrustCommand.Redeem(CODE, KEY, "node-2", 1))).isEqualTo(ErrorCode.OK);
        assertThat(apply(new TrustCommand.Redeem(CODE, KEY, "node-2", 2)))
                .as("the reply was lost")
                .isEqualTo(ErrorCode.OK);
        assertThat(apply(new TrustCommand.Redeem(CODE, OTHER, "node-2", 2)))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(trust().keyOf(Role.NODE, "node-2")).contains(KEY);

        apply(new TrustCommand.Revoke(Security.BY_ID, Trust.idOf(KEY)));
        assertThat(apply(new TrustCommand.Redeem(CODE, KEY, "node-2", 3)))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aKeyIsReplacedOnlyOnPurpose() {
        assertThat(invite(Grant.ofNode("node-1"), false)).isEqualTo(ErrorCode.CONFLICT);
        invite(Grant.ofNode("node-1"), true);
        apply(new TrustCommand.Redeem(CODE, KEY, "node-1", 1));

        assertThat(trust().grants()).containsOnlyKeys(KEY);
    }

    @Test
    void aPublicKeyIsNoTokenAndNoLoginTakesItsPlace() {
        String nodeKey = trust().keyOf(Role.NODE, "node-1").orElseThrow();
        invite(user(Role.VIEWER), false);

        assertThat(trust().ofToken(nodeKey, 0)).isEmpty();
        assertThat(apply(new TrustCommand.Redeem(CODE, nodeKey, "", 1)))
                .isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aUserHasOneRoleAndATokenLivesFromItsLogin() {
        invite(user(Role.ADMIN), false);
        assertThat(apply(new TrustCommand.AddToken(OTHER, user(Role.AUDITOR), 0)))
                .isEqualTo(ErrorCode.CONFLICT);

        apply(new TrustCommand.Redeem(CODE, KEY, "", 5000));
        assertThat(trust().ofToken(KEY, 5999)).isPresent();
        assertThat(trust().ofToken(KEY, 6000)).isEmpty();
    }

    @Test
    void aGatewayThatIsRemovedLosesItsKey() {
        invite(grantOf(Role.GATEWAY, "hv", List.of(), List.of(), 0), false);
        apply(new TrustCommand.Redeem(CODE, KEY, "hv", 1));
        apply(new NodeCommand.AddGateway(MetaFixtures.gateway("hv")));

        assertThat(apply(new NodeCommand.RemoveGateway("hv"))).isEqualTo(ErrorCode.OK);
        assertThat(trust().ofKey(KEY)).isEmpty();
    }

    @Test
    void aTenantCreatesNothingElsewhereAndTheAttemptIsRecorded() {
        Caller tenant = new Caller(Role.PROJECT_USER, "ben", List.of("blue"), KEY, "10.0.0.9");

        assertThat(
                        apply(
                                MetaFixtures.ordered(
                                        tenant, "POST /v1/volumes", MetaFixtures.create("vm"), 7)))
                .isEqualTo(ErrorCode.FORBIDDEN);

        assertThat(state.image().orElseThrow().volumes()).isEmpty();
        assertThat(state.audit().after(0))
                .singleElement()
                .extracting(AuditRecord::event)
                .matches(
                        event ->
                                event.actor().equals("ben") && event.outcome().equals("FORBIDDEN"));
    }

    @Test
    void whatIsStoredChangeByChangeIsReadBackWhole() {
        Map<String, byte[]> store = new HashMap<>();
        MetaRecords.all(state)
                .forEachRemaining(record -> store.put(record.getKey(), record.getValue()));
        for (MetaCommand command :
                List.of(
                        new TrustCommand.Invite(
                                CODE, new Invitation(Grant.ofNode("node-2"), 0, false, "")),
                        new TrustCommand.Redeem(CODE, KEY, "node-2", 1),
                        new TrustCommand.Certified(KEY, new Security.Issued("ca", 9)),
                        MetaFixtures.create("vm"),
                        new TrustCommand.Rotate(
                                new Authority("next", "chain", "PRIVATE too", Optional.empty())),
                        new AuditCommand.Delivered(2),
                        new TrustCommand.Revoke("node", "node-2"),
                        new TrustCommand.SetClosed(false))) {
            MetaState before = state;
            assertThat(
                            apply(
                                    new ReplayOnly.Ordered(
                                            MetaFixtures.ordered(ROOT, "order", command, 1).event(),
                                            3,
                                            command)))
                    .isEqualTo(ErrorCode.OK);
            MetaRecords.Changes changes = MetaRecords.between(before, state);
            store.putAll(changes.puts());
            changes.deletes().forEach(store::remove);

            MetaRecords.Loader loader = new MetaRecords.Loader();
            store.forEach(loader::add);
            assertThat(loader.state()).isEqualTo(state);
            assertThat(loader.state().audit().records()).isEqualTo(state.audit().records());
            assertThat(store).hasSize(MetaRecords.count(state));
            assertThat(state.audit().records().toString()).doesNotContain("PRIVATE");
        }
        assertThat(state.audit().after(0))
                .extracting(AuditRecord::number)
                .containsExactly(6L, 7L, 8L);
    }

    private ErrorCode enrol(String digest, String name, String project) {
        return apply(new TrustCommand.Enrol(digest, name, project, 1));
    }

    @Test
    void anEnrolmentTakesNoKeyAndNoNameOfAnother() {
        String token = Sha256.ofText("token");
        apply(new TrustCommand.AddToken(token, user(Role.VIEWER), 0));
        apply(new NodeCommand.AddGateway(MetaFixtures.gateway("keyless")));
        invite(grantOf(Role.GATEWAY, "invited", List.of(), List.of(), 0), false);
        assertThat(enrol(KEY, "hv", "red")).isEqualTo(ErrorCode.OK);
        apply(new NodeCommand.AddGateway(MetaFixtures.gateway("hv")));
        Trust before = trust();

        assertThat(enrol(KEY, "hv", "red")).as("repeated").isEqualTo(ErrorCode.OK);
        assertThat(enrol(KEY, "hv", "blue")).isEqualTo(ErrorCode.CONFLICT);
        for (String name : List.of("hv", "keyless", "invited")) {
            assertThat(enrol(OTHER, name, "red")).as(name).isEqualTo(ErrorCode.CONFLICT);
        }
        String sameId = Trust.idOf(token) + "0".repeat(48);
        for (String digest : List.of(KEY, token, CODE, sameId, Sha256.ofText("node"))) {
            assertThat(enrol(digest, "free", "red")).as(digest).isEqualTo(ErrorCode.CONFLICT);
        }
        assertThat(trust()).isEqualTo(before);
    }

    /** With so many gateways for each of some projects. */
    private void crowd(int each, String prefix, String... projects) {
        Map<String, Grant> grants = new HashMap<>();
        for (String project : projects) {
            for (int i = 0; i < each; i++) {
                grants.put(
                        Sha256.ofText(project + i),
                        Grant.forOrdersOf(project, prefix + project + i));
            }
        }
        state = state.with(Security.of(new UUID(1, 1), true, FIRST.authority(), grants));
    }

    @Test
    void platformsCannotFillTheTrust() {
        crowd(Security.MAX_ENROLLED, "hv", "red");
        assertThat(enrol(KEY, "hv", "red")).isEqualTo(ErrorCode.OVER_QUOTA);
        assertThat(enrol(KEY, "hv", "blue")).isEqualTo(ErrorCode.OK);

        crowd(800, "x".repeat(240), "red", "blue", "grey");
        assertThat(enrol(KEY, "hv", "blue")).isEqualTo(ErrorCode.OVER_QUOTA);
        assertThat(apply(new TrustCommand.AddToken(OTHER, user(Role.ADMIN), 0)))
                .isEqualTo(ErrorCode.OK);
    }

    private long endAfterRenewalAt(long nowMs) {
        assertThat(apply(new TrustCommand.Renew(KEY, nowMs))).isEqualTo(ErrorCode.OK);
        return trust().grants().get(KEY).expiresAtMs();
    }

    @Test
    void aRenewedTokenEndsOneLifeLaterAndOneThatHasEndedStaysSo() {
        long lifeMs = DAY_MS / 2;
        invite(GrantRequest.of(Role.PLATFORM, "cinder", "red").grantAt(0), false);
        apply(new TrustCommand.Redeem(CODE, KEY, "", 7));

        assertThat(endAfterRenewalAt(100)).isEqualTo(100 + lifeMs);
        assertThat(endAfterRenewalAt(100)).isEqualTo(100 + lifeMs);
        assertThat(endAfterRenewalAt(50)).as("an entry that was late").isEqualTo(100 + lifeMs);
        assertThat(apply(new TrustCommand.Renew(KEY, 100 + lifeMs)))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);

        apply(new TrustCommand.Revoke("user", "cinder"));
        assertThat(apply(new TrustCommand.Renew(KEY, 200))).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aGrantOfAUserKeepsItsBytes() throws JsonProcessingException {

        Grant older = GrantRequest.of(Role.VIEWER, "vic").grantAt(0);
        assertThat(Json.mapper().readTree(Json.mapper().writeValueAsString(older)).fieldNames())
                .toIterable()
                .containsExactlyInAnyOrder("role", "name", "projects", "hosts", "expiresAtMs");
    }
}
