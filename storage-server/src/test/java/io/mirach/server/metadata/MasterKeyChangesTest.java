package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.DeserializationFeature;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.access.GrantRequest;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.backup.SavedVolume;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.server.admin.key.MasterKeyReports;
import io.mirach.server.cluster.observation.KeyTroubles;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.key.MasterKeys;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MasterKeyChangesTest {
    private static final String KEY = "master-" + "a".repeat(32);
    private static final WrappedKey SAMPLE = new WrappedKey(KEY, "vault:v1:sample", "0".repeat(64));
    private static final long WEEK_MS = Duration.ofDays(7).toMillis();

    private MetaState state = MetaFixtures.secured(ClusterLevel.OLDEST_SERVING, true);

    @BeforeEach
    void prepareTwoProjects() {
        accept(project("bank"));
        accept(project("shop"));
        accept(new KeyCommand.AddMasterKey("bank", SAMPLE));
    }

    private static MetaCommand project(String name) {
        return new VolumeCommand.SetProjectLimits(
                name,
                new Project.QuotaChange(Optional.empty(), Optional.empty(), Optional.empty()),
                Project.Quota.NONE);
    }

    /** Through the log's and the store's formats. */
    private MetaReply apply(MetaCommand command) {
        ByteBuf entry = MetaCommandCodec.encodeNew(command);
        MetaTransition done = MetaTransition.apply(state, MetaCommandCodec.decode(entry));
        entry.release();
        MetaRecords.Loader stored = new MetaRecords.Loader();
        MetaRecords.all(done.next())
                .forEachRemaining(each -> stored.add(each.getKey(), each.getValue()));
        state = stored.state();
        assertThat(state.masterKeys()).isEqualTo(done.next().masterKeys());
        assertThat(map().volumes()).isEqualTo(done.next().image().orElseThrow().volumes());
        return done.reply();
    }

    private long accept(MetaCommand command) {
        return apply(command).orThrow().id();
    }

    private void refuse(MetaCommand command, ErrorCode code) {
        assertThat(apply(command).code()).as(command.toString()).isEqualTo(code);
    }

    private ClusterImage map() {
        return state.image().orElseThrow();
    }

    private void encrypt() {
        accept(new KeyCommand.CheckMasterKey(KEY, SAMPLE.check()));
        accept(new KeyCommand.EncryptProject("bank"));
    }

    private Optional<VolumeKey> dataKey() {
        return Optional.of(
                new VolumeKey(
                        new WrappedKey(KEY, "vault:v1:data", "d".repeat(64)),
                        "bank",
                        map().project("bank").id()));
    }

    private static MetaCommand create(String name, String project, Optional<VolumeKey> key) {
        return new VolumeCommand.CreateVolume(
                name,
                1 << 20,
                Volume.MIN_EXTENT_BYTES,
                MetaFixtures.slots(),
                0,
                VolumeKey.replace(VolumeOptions.DEFAULT, key),
                new VolumeLabels(project, Map.of()),
                Optional.empty());
    }

    private VolumeId open(String name, String project, Optional<VolumeKey> key) {
        VolumeId id = new VolumeId(accept(create(name, project, key)));
        accept(new VolumeCommand.VolumeOpened(id));
        return id;
    }

    private static MetaCommand move(VolumeId volume, String project) {
        return new VolumeCommand.SetLabels(
                volume, new VolumeLabels.Change(Optional.of(project), Map.of(), List.of()));
    }

    private static MetaCommand cloneInto(VolumeId parent, String project) {
        return new VolumeCommand.CloneHead(
                parent,
                Optional.empty(),
                "copy",
                Optional.empty(),
                0,
                Optional.of(
                        new CloneSettings(
                                Optional.of(new VolumeLabels(project, Map.of())),
                                Optional.empty(),
                                Optional.empty())));
    }

    private static MetaCommand by(Caller caller, MetaCommand command) {
        return CheckedOrder.by(caller, "test", command, 0);
    }

    @Test
    void encryptingNeedsACheckedKeyAnEmptyProjectAndAuthentication() {
        refuse(new KeyCommand.EncryptProject("bank"), ErrorCode.NO_SUCH_KEY);
        refuse(new KeyCommand.CheckMasterKey(KEY, "1".repeat(64)), ErrorCode.NO_SUCH_KEY);
        accept(new KeyCommand.CheckMasterKey(KEY, SAMPLE.check()));
        VolumeId early = open("early", "bank", Optional.empty());
        refuse(new KeyCommand.EncryptProject("bank"), ErrorCode.CONFLICT);
        accept(move(early, "shop"));
        accept(new TrustCommand.SetClosed(false));
        refuse(new KeyCommand.EncryptProject("bank"), ErrorCode.CONFLICT);
        accept(new TrustCommand.SetClosed(true));
        accept(new KeyCommand.EncryptProject("bank"));

        refuse(new TrustCommand.SetClosed(false), ErrorCode.CONFLICT);
        refuse(new VolumeCommand.RemoveProject("bank"), ErrorCode.CONFLICT);
        refuse(
                new KeyCommand.AddMasterKey(
                        "bank", new WrappedKey("master-" + "b".repeat(32), "vault:v1:x", "")),
                ErrorCode.CONFLICT);
    }

    @Test
    void noVolumeEntersOrLeavesTheProjectWithoutItsKey() {
        VolumeId plain = open("plain", "shop", Optional.empty());
        encrypt();
        VolumeId secret = open("secret", "bank", dataKey());

        refuse(create("raced", "bank", Optional.empty()), ErrorCode.CONFLICT);
        refuse(
                by(Caller.local("root", "n"), create("raced", "bank", Optional.empty())),
                ErrorCode.CONFLICT);
        refuse(create("astray", "shop", dataKey()), ErrorCode.CONFLICT);
        refuse(new AllOf(List.of(move(plain, "bank"))), ErrorCode.CONFLICT);
        refuse(move(secret, "shop"), ErrorCode.CONFLICT);
        refuse(cloneInto(plain, "bank"), ErrorCode.CONFLICT);
        refuse(cloneInto(secret, "shop"), ErrorCode.CONFLICT);

        accept(new ReplayOnly.SetStrictReads(secret, true));
        accept(new ReplayOnly.SetStrictReads(secret, false));
        VolumeId clone = new VolumeId(accept(cloneInto(secret, "bank")));
        Volume copy = map().volumes().get(clone);
        assertThat(VolumeKey.of(copy)).isEqualTo(dataKey());
        SavedVolume saved = SavedVolume.of(copy, Pool.DEFAULT);
        assertThat(VolumeKey.of(saved.options())).isEmpty();
        assertThat(saved.encrypted()).contains(true);
    }

    @Test
    void aDisabledKeyDetachesAndRefusesUntilItIsEnabled() {
        encrypt();
        VolumeId secret = open("secret", "bank", dataKey());
        VolumeId plain = open("plain", "shop", Optional.empty());
        accept(MetaFixtures.attach(secret.value(), "gw", "proof"));
        accept(MetaFixtures.attach(plain.value(), "gw", "proof"));

        accept(new KeyCommand.DisableMasterKey(KEY, 0));

        assertThat(map().accessTo(secret).held()).isEmpty();
        assertThat(map().accessTo(secret).admitted()).isFalse();
        assertThat(map().accessTo(plain).held()).hasSize(1);
        refuse(MetaFixtures.attach(secret.value(), "gw", "proof"), ErrorCode.KEY_UNAVAILABLE);
        refuse(new KeyCommand.ReleaseDataKey(secret), ErrorCode.KEY_UNAVAILABLE);
        refuse(create("later", "bank", dataKey()), ErrorCode.KEY_UNAVAILABLE);
        accept(new KeyCommand.EnableMasterKey(KEY));
        accept(MetaFixtures.attach(secret.value(), "gw", "proof"));
    }

    @Test
    void onlyUsersOfAVolumeGetItsKeyAndThatIsAudited() {
        encrypt();
        VolumeId secret = open("secret", "bank", dataKey());
        MetaCommand release = new KeyCommand.ReleaseDataKey(secret);

        refuse(by(user("shop"), release), ErrorCode.NO_SUCH_VOLUME);
        Caller teller = user("bank");
        long records = state.audit().newest();
        accept(by(teller, release));
        assertThat(state.audit().newest()).isEqualTo(records + 1);
    }

    private Caller user(String project) {
        Grant grant = GrantRequest.of(Role.PROJECT_USER, project, project).grantAt(0);
        accept(new TrustCommand.AddToken(Sha256.ofText(project), grant, 0));
        return Caller.of(Sha256.ofText(project), grant, "");
    }

    @Test
    void shreddingWaitsSevenDaysAndFreesTheProject() {
        encrypt();
        VolumeId secret = open("secret", "bank", dataKey());
        refuse(new KeyCommand.ShredProject("bank", false, "root", 2 * WEEK_MS), ErrorCode.CONFLICT);
        accept(new KeyCommand.DisableMasterKey(KEY, 1));
        refuse(new KeyCommand.ShredProject("bank", false, "root", WEEK_MS), ErrorCode.CONFLICT);

        long erasure = accept(new KeyCommand.ShredProject("bank", false, "root", WEEK_MS + 1));

        assertThat(accept(new KeyCommand.ShredProject("bank", false, "root", 0)))
                .isEqualTo(erasure);
        assertThat(state.backups().erasure(erasure).keys()).containsExactly(KEY);
        refuse(new KeyCommand.EnableMasterKey(KEY), ErrorCode.KEY_UNAVAILABLE);
        accept(new VolumeCommand.DeleteVolume(secret));
        refuse(new VolumeCommand.RemoveProject("bank"), ErrorCode.CONFLICT);
        accept(
                new BackupCommand(
                        new BackupChange.ConfirmErasure(
                                erasure, Map.of(KEY, Map.of("key officer", "gone")), "root", 0)));
        accept(new VolumeCommand.RemoveProject("bank"));
        assertThat(state.masterKeys()).isEqualTo(MasterKeys.NONE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aRecoveryBringsBackWhatItHadForgottenWithTheKeyDisabled(int remembered) {
        Optional<VolumeKey> key = dataKey();
        if (remembered == 0) {
            state = MetaFixtures.secured(ClusterLevel.OLDEST_SERVING, true);
        } else if (remembered == 2) {
            encrypt();
        }
        recover();
        VolumeId found = find(key);

        assertThat(VolumeKey.of(map().volumes().get(found))).isEqualTo(key);
        refuse(MetaFixtures.attach(7, "gw", "proof"), ErrorCode.KEY_UNAVAILABLE);
        accept(new KeyCommand.EnableMasterKey(KEY));
        refuse(create("plain", "bank", Optional.empty()), ErrorCode.CONFLICT);
        accept(new KeyCommand.ReleaseDataKey(found));
        accept(move(found, "bank"));
        accept(MetaFixtures.attach(7, "gw", "proof"));
    }

    private void recover() {
        state =
                new MetaRebuild(
                                MetaGeneration.next(map().metaGroupId(), map().version(), 0),
                                map().metaReplicas().replicas().get(0),
                                map().topology(),
                                Optional.empty(),
                                AuditEvent.of(Caller.local("root", "node-1"), "", "", "", 0),
                                Optional.empty())
                        .applyTo(state, Assertions::fail);
    }

    /** Ends the stocktaking with a volume that the map has missed. */
    private VolumeId find(Optional<VolumeKey> key) {
        VolumeId found = new VolumeId(7);
        HeldVolume held =
                new HeldVolume(
                        Volume.MIN_EXTENT_BYTES,
                        1 << 20,
                        0,
                        new LayerId(7),
                        Map.of(7L, HeldVolume.NOTHING),
                        Optional.empty(),
                        key);
        accept(
                new RecoveryCommand.AdoptVolume(
                        found, Map.of(new PlacementGroupId(1), -1L), List.of(held)));
        accept(new RecoveryCommand.StockTaken());
        accept(new VolumeCommand.VolumeOpened(found));
        return found;
    }

    private List<String> reported(String code) {
        return new MasterKeyReports(state, new KeyTroubles())
                .reasons(true).stream()
                        .filter(reason -> reason.code().equals(code))
                        .flatMap(reason -> reason.items().stream())
                        .toList();
    }

    @Test
    void aProjectThatARecoveryHasLeftPlainTakesNoPlaintext() {
        accept(new KeyCommand.CheckMasterKey(KEY, SAMPLE.check()));
        VolumeId deleted = open("old", "bank", Optional.empty());
        recover();
        accept(new RecoveryCommand.AdoptVolume(deleted, Map.of(), List.of()));
        accept(new RecoveryCommand.StockTaken());

        assertThat(reported("ENCRYPTION_IN_DOUBT")).contains("bank");
        refuse(create("plain", "bank", Optional.empty()), ErrorCode.CONFLICT);
        accept(new RecoveryCommand.RecoveryChecked(0));
        accept(create("plain", "bank", Optional.empty()));
    }

    @Test
    void aFoundKeyRejoinsAProjectOfItsName() {
        state = MetaFixtures.secured(ClusterLevel.OLDEST_SERVING, true);
        accept(
                new VolumeCommand.SetProjectLimits(
                        "bank",
                        new Project.QuotaChange(
                                Optional.empty(), Optional.empty(), Optional.empty()),
                        Project.Quota.NONE));
        recover();
        VolumeId found =
                find(
                        dataKey()
                                .map(
                                        key ->
                                                new VolumeKey(
                                                        key.wrapped(),
                                                        "bank",
                                                        Optional.of(4711L))));
        assertThat(reported("ENCRYPTION_MISMATCH")).hasSize(1);

        accept(new KeyCommand.AddMasterKey("bank", SAMPLE));
        accept(new KeyCommand.EnableMasterKey(KEY));
        accept(new KeyCommand.EncryptProject("bank"));
        accept(move(found, "bank"));
        assertThat(reported("ENCRYPTION_MISMATCH")).isEmpty();
    }

    @Test
    void noCertificateCoversAPlainVolume() {
        VolumeId plain = open("plain", "bank", Optional.empty());
        recover();
        find(dataKey());

        refuse(new KeyCommand.ShredProject("bank", true, "root", 0), ErrorCode.CONFLICT);
        accept(move(plain, "shop"));
        accept(new KeyCommand.ShredProject("bank", true, "root", 0));
    }

    @Test
    void shreddingBackupsDoesNotResumeAShreddingOfVolumes() {
        encrypt();
        accept(
                new BackupCommand(
                        new BackupChange.AddKey(
                                "bank",
                                Optional.empty(),
                                new WrappedKey("transit-" + "b".repeat(32), "vault:v1:x", "c"))));
        accept(new KeyCommand.ShredProject("bank", true, "root", 0));

        refuse(
                new BackupCommand(
                        new BackupChange.OrderErasure(
                                "bank", Optional.empty(), Optional.empty(), "root", 0)),
                ErrorCode.CONFLICT);
    }

    @Test
    void aRequestCannotNameADataKey() throws Exception {
        String key = Json.mapper().writeValueAsString(dataKey().orElseThrow());
        assertThatThrownBy(
                        () ->
                                Json.mapper()
                                        .readerFor(VolumeSettings.class)
                                        .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                                        .readValue("{\"dataKey\":" + key + "}"))
                .hasMessageContaining("dataKey");
    }
}
