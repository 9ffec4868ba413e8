package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.grantOf;

import io.mirach.model.Attachment;
import io.mirach.model.Audience;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Export;
import io.mirach.model.Project;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.server.metadata.trust.Invitation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The meta state of a closed cluster, which takes orders through the log's codec and the store. */
final class Tenancy {
    static final Caller ROOT = Caller.local("root", "node-1");

    private final Map<String, byte[]> store = new HashMap<>();
    MetaState state = MetaFixtures.secured(ClusterLevel.NEWEST, true);

    Tenancy() {
        MetaRecords.all(state)
                .forEachRemaining(record -> store.put(record.getKey(), record.getValue()));
    }

    ClusterImage image() {
        return state.image().orElseThrow();
    }

    Trust trust() {
        return state.security().orElseThrow().trust();
    }

    MetaReply order(Caller caller, MetaCommand command) {
        return log(
                MetaCommandCodec.decode(
                        MetaCommandCodec.encode(CheckedOrder.by(caller, "order", command, 1))));
    }

    MetaReply log(MetaCommand command) {
        MetaTransition done = MetaTransition.apply(state, command);
        MetaRecords.Changes changes = MetaRecords.between(state, done.next());
        store.putAll(changes.puts());
        changes.deletes().forEach(store::remove);
        state = done.next();
        return done.reply();
    }

    /** Placement groups open the new volumes, and admit what they were asked to. */
    void settle() {
        for (VolumeId id : image().volumes().keySet()) {
            log(new VolumeCommand.VolumeOpened(id));
            log(new AccessCommand.AdmissionInstalled(id, image().accessTo(id).admissionVersion()));
        }
    }

    /** Goes on as a member that has only what was stored. */
    void restart() {
        MetaRecords.Loader loader = new MetaRecords.Loader();
        store.forEach(loader::add);
        state = loader.state();
    }

    static Grant grant(Role role, String name, String... projects) {
        return grantOf(role, name, List.of(projects), List.of(), role.isUser() ? 1000 : 0);
    }

    static MetaCommand enrol(Caller gateway, String project) {
        return new TrustCommand.Enrol(gateway.digest(), gateway.name(), project, 1);
    }

    /** A gateway as it calls once its key is enrolled. */
    static Caller enrolled(String key, String name) {
        return Caller.of(Sha256.ofText(key), grant(Role.GATEWAY, name), "");
    }

    static MetaCommand invite(String code, Grant grant) {
        return new TrustCommand.Invite(Sha256.ofText(code), new Invitation(grant, 0, true, ""));
    }

    static MetaCommand redeem(String code, Caller who) {
        return new TrustCommand.Redeem(
                Sha256.ofText(code), who.digest(), who.role().isUser() ? "" : who.name(), 1);
    }

    static MetaCommand project(String name) {
        return new ReplayOnly.SetProject(
                name,
                new Project.QuotaChange(Optional.empty(), Optional.empty(), Optional.empty()));
    }

    static MetaCommand create(String name, String project) {
        return new VolumeCommand.CreateVolume(
                name,
                1 << 20,
                4 << 20,
                MetaFixtures.slots(),
                1,
                VolumeOptions.DEFAULT,
                new VolumeLabels(project, Map.of()),
                Optional.empty());
    }

    static MetaCommand move(VolumeId volume, String project) {
        return new VolumeCommand.SetLabels(
                volume, new VolumeLabels.Change(Optional.of(project), Map.of(), List.of()));
    }

    static MetaCommand attach(VolumeId volume, Caller who) {
        return MetaFixtures.attach(
                volume.value(),
                who.role().isUser() ? Caller.holder(who.name(), who.digest()) : who.name(),
                "proof");
    }

    static MetaCommand export(VolumeId volume, String gateway, String... clients) {
        Optional<Audience> audience =
                clients.length == 0
                        ? Optional.empty()
                        : Optional.of(new Audience(Optional.empty(), List.of(clients)));
        return new AccessCommand.SetExport(
                new Export(
                        volume, gateway, Attachment.Mode.READ_WRITE, 0, audience, Optional.empty()),
                true,
                0,
                List.of());
    }
}
