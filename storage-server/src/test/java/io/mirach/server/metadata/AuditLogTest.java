package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Project;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which records orders make, which of them stay, and who reads them. */
class AuditLogTest {
    private static final int KEPT = 100;
    private static final VolumeId FIRST = new VolumeId(1);
    private static final Caller ROOT = Caller.local("root", "node-1");

    private MetaState state =
            MetaFixtures.after(MetaFixtures.form(), project("red"), project("blue"));
    private long nowMs;

    private static MetaCommand project(String name) {
        return new ReplayOnly.SetProject(
                name,
                new Project.QuotaChange(Optional.empty(), Optional.empty(), Optional.empty()));
    }

    private static Caller tenant(String name, String project) {
        return new Caller(Role.PROJECT_USER, name, List.of(project), name, "10.0.0.9");
    }

    private void apply(MetaCommand command) {
        MetaTransition done =
                MetaTransition.apply(
                        state, MetaCommandCodec.decode(MetaCommandCodec.encodeNew(command)));
        done.reply().orThrow();
        state = done.next();
    }

    /** Returns its events. */
    private List<AuditEvent> order(Caller caller, MetaCommand change) {
        long before = state.audit().newest();
        apply(
                new CheckedOrder(
                        caller,
                        CheckedOrder.by(caller, "POST /v1/volumes/secret/x", change, ++nowMs)
                                .event(),
                        KEPT,
                        change));
        return state.audit().after(before).map(AuditRecord::event).toList();
    }

    private void refuse(Caller caller, long atMs) {
        apply(
                new AuditCommand.Refused(
                        List.of(AuditEvent.of(caller, "GET /", "", "FORBIDDEN", atMs)), KEPT));
    }

    private static MetaCommand move(VolumeId volume, String project) {
        return new VolumeCommand.SetLabels(
                volume, new VolumeLabels.Change(Optional.of(project), Map.of(), List.of()));
    }

    private VolumeId create(String name, String project) {
        apply(MetaFixtures.create(name));
        VolumeId id = state.image().orElseThrow().volumeNamed(name).orElseThrow().id();
        apply(new VolumeCommand.VolumeOpened(id));
        apply(move(id, project));
        return id;
    }

    @Test
    void anOrderThatChangesNothingHasNoRecord() {
        create("vm", "red");
        assertThat(order(ROOT, new ReplayOnly.SetStrictReads(FIRST, true))).hasSize(1);
        assertThat(order(ROOT, new ReplayOnly.SetStrictReads(FIRST, true))).isEmpty();
    }

    @Test
    void noFloodDisplacesTheRecordsOfOthersOrBreaksTheChain() {
        create("vm", "red");
        order(ROOT, project("green"));
        order(tenant("neighbour", "red"), new VolumeCommand.RenameVolume(FIRST, "db"));
        refuse(tenant("bea", "blue"), ++nowMs);
        List<AuditEvent> earlier = state.audit().after(0).map(AuditRecord::event).toList();

        for (int i = 0; i < 3 * KEPT; i++) {
            order(tenant("ben", "red"), new ReplayOnly.SetStrictReads(FIRST, i % 2 == 0));
            refuse(tenant("ben", "red"), ++nowMs);
        }

        List<AuditRecord> log = state.audit().after(0).toList();
        assertThat(log)
                .hasSize(KEPT)
                .allMatch(AuditRecord::isIntact)
                .extracting(AuditRecord::event)
                .containsOnlyOnceElementsOf(earlier);
        for (int i = 1; i < KEPT; i++) {
            assertThat(log.get(i).previous()).isEqualTo(log.get(i - 1).hash());
        }
    }

    @Test
    void administratorsKeepTheirNewestAmongAnyNumberOfCallersAlsoOnAReplicaThatRestarts() {
        Random random = new Random(1);
        List<AuditEvent> ofRoot = new ArrayList<>();
        MetaState restarted = state;
        int events = 2000;
        for (int i = 0; i < events; i++) {
            Caller caller =
                    random.nextInt(i < KEPT ? 2 : 50) == 0
                            ? ROOT
                            : tenant("user" + random.nextInt(1 + i / 10), "red");
            List<AuditEvent> event = List.of(AuditEvent.of(caller, "order", "", "OK", i));
            if (caller.equals(ROOT)) {
                ofRoot.addAll(event);
            }
            state = state.audited(event, KEPT);
            restarted = (i % 170 == 0 ? reloaded(restarted) : restarted).audited(event, KEPT);
            assertThat(state.audit().records().size()).isLessThanOrEqualTo(KEPT + KEPT / 10);
        }
        assertThat(restarted.audit().records()).isEqualTo(state.audit().records());
        assertThat(state.audit().after(0))
                .extracting(AuditRecord::event)
                .containsAll(ofRoot.subList(ofRoot.size() - KEPT / 5, ofRoot.size()));
        assertThat(state.audit().newest()).isLessThan(events * 5L / 2);
    }

    private static MetaState reloaded(MetaState state) {
        MetaRecords.Loader loader = new MetaRecords.Loader();
        MetaRecords.all(state)
                .forEachRemaining(record -> loader.add(record.getKey(), record.getValue()));
        return loader.state();
    }

    @Test
    void aMovedVolumeShowsInBothProjects() {
        assertThat(order(ROOT, move(create("vm", "red"), "blue")))
                .extracting(event -> event.project() + "/" + event.target())
                .containsExactly("red/vm", "blue/vm");
    }

    @Test
    void eachProjectFindsAllItsVolumesOfASnapshotSetAndNoOthers() {
        List<String> names = IntStream.range(0, 9).mapToObj(i -> "v".repeat(60) + i).toList();
        List<SnapshotCommand.NewSnapshot> set = new ArrayList<>();
        set.add(new SnapshotCommand.NewSnapshot(create("secret", "blue"), "secret"));
        names.forEach(name -> set.add(new SnapshotCommand.NewSnapshot(create(name, "red"), "s")));
        order(ROOT, new SnapshotCommand.CreateSnapshotSet(set, 1));

        assertThat(state.audit().ofProject("red"))
                .noneMatch(record -> record.toString().contains("secret"))
                .flatMap(record -> List.of(record.event().target().split(",", -1)))
                .isEqualTo(names);
        assertThat(state.audit().ofProject("blue")).hasSize(1);
    }

    @Test
    void aNewProjectNeverReadsTheRecordsOfARemovedOneOfItsName() {
        refuse(tenant("old", "red"), ++nowMs);
        // As before an upgrade.
        apply(
                MetaFixtures.ordered(
                        ROOT, "DELETE", new VolumeCommand.RemoveProject("red"), ++nowMs));
        apply(project("red"));
        refuse(tenant("late", "red"), 1);
        refuse(tenant("new", "red"), ++nowMs);
        for (int i = 0; i < 3 * KEPT; i++) {
            assertThat(state.audit().ofProject("red"))
                    .extracting(record -> record.event().actor())
                    .containsExactly("new");
            order(ROOT, project("p" + i));
        }
        assertThat(state.audit().after(0))
                .extracting(record -> record.event().actor())
                .contains("old", "late");
    }

    @Test
    void aLoginThatIsLoggedLateStaysHiddenFromTheNextProjectOfItsName() {
        var old = AuditEvent.of(tenant("old", "red"), "POST /v1/session", "", "OK", ++nowMs);
        order(ROOT, new VolumeCommand.RemoveProject("red"));
        apply(project("red"));
        var own = AuditEvent.of(tenant("new", "red"), "POST /v1/session", "", "OK", ++nowMs);

        apply(new AuditCommand.Refused(List.of(old, own), KEPT));
        // As below level 4.
        apply(new AuditCommand.Noted(List.of(old), KEPT));

        assertThat(state.audit().ofProject("red")).map(AuditRecord::event).containsExactly(own);
    }
}
