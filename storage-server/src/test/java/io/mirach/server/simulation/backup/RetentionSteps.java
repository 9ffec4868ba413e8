package io.mirach.server.simulation.backup;

import io.mirach.admin.SchedulePreview;
import io.mirach.admin.backup.BackupPolicyRequest;
import io.mirach.admin.backup.BackupScheduleRequest;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.simulation.world.World;
import io.mirach.server.time.WrongClocks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Operators change rules and undo that, tenants change tags, and clocks go wrong. */
final class RetentionSteps {
    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;
    private static final Map<Character, Long> UNITS =
            Map.of('s', 1000L, 'm', MINUTE, 'h', HOUR, 'd', DAY);
    private static final int ROUNDS = 2;
    private static final String TAG = "tier";
    private static final List<String> TIERS = List.of("gold", "tin");
    private static final List<BackupRule> BRIEF = List.of(rule(MINUTE, MINUTE));
    private static final List<BackupRule> LONG = List.of(rule(MINUTE, 30 * HOUR));
    private static final List<List<BackupRule>> RULES =
            List.of(
                    BRIEF,
                    LONG,
                    List.of(rule(MINUTE, 32 * HOUR)),
                    List.of(rule(MINUTE, 32 * HOUR), rule(DAY, 60 * DAY)),
                    List.of(rule(2 * MINUTE, 30 * HOUR)),
                    List.of(rule(MINUTE, 2 * MINUTE), rule(HOUR, 30 * DAY)));

    private final Stage stage;
    private final World world;
    private final Volumes volumes;

    /** What the policies that are set from now on say about deleted volumes. */
    Supplier<Optional<Long>> keepDeletedMs = Optional::empty;

    RetentionSteps(Stage stage, Volumes volumes) {
        this.stage = stage;
        this.world = stage.world;
        this.volumes = volumes;
    }

    private static BackupRule rule(long everyMs, long keepMs) {
        return new BackupRule(everyMs, keepMs, false);
    }

    private BackupPolicy policy(String tier, List<BackupRule> rules) {
        return policy(tier, rules, keepDeletedMs.get());
    }

    private static BackupPolicy policy(
            String tier, List<BackupRule> rules, Optional<Long> keepDeletedMs) {
        return new BackupPolicy(
                tier,
                Optional.empty(),
                Optional.of(TAG + "=" + tier),
                Optional.empty(),
                Stage.STORE,
                rules,
                keepDeletedMs);
    }

    void addPolicies(Site site) {
        site.chains().setPolicy(new BackupPolicyRequest(policy("gold", LONG), Optional.empty()));
        site.chains().setPolicy(new BackupPolicyRequest(policy("tin", BRIEF), Optional.empty()));
    }

    /** One change of what retains the volume's backups. */
    void change(Disk disk) {
        switch (world.random().nextInt(10)) {
            case 0 -> reschedule(disk);
            case 1 -> removePolicy(disk.site);
            case 2, 3, 4, 5 -> changePolicy(disk);
            default -> retag(disk, tierOf(disk).equals("gold") ? "tin" : "gold");
        }
    }

    /**
     * Comes after all other steps: the choice of a backup by name or time, and with it {@link
     * Entitlement}, relies on true dates.
     */
    void changeUnderWrongClocks(Disk disk) {
        stage.hostsOf(stage.other(disk.site)).forEach(WorkerHost::stop);
        // Few steps in each, since one that cuts retention short hides what the others have lost.
        for (int round = 0; round < ROUNDS; round++) {
            if (world.chance(0.9)) {
                volumes.unschedule(disk);
                addPolicies(disk.site);
                retag(disk, "gold");
            }
            backUp(disk);
            if (world.chance(0.6)) {
                retag(disk, "tin");
            }
            for (int i = world.random().nextInt(1, 5); i > 0; i--) {
                switch (world.random().nextInt(8)) {
                    case 0, 1, 2 -> withWrongClocks(disk);
                    case 3 -> backUpAfter(disk, 2 * MINUTE);
                    case 4 -> change(disk);
                    default -> changePolicy(disk);
                }
            }
            backUpAfter(disk, DAY + 10 * MINUTE);
        }
        stage.hosts.forEach(WorkerHost::start);
    }

    private String tierOf(Disk disk) {
        return disk.site
                .image()
                .volumes()
                .get(disk.id)
                .lifecycle()
                .labels()
                .tags()
                .getOrDefault(TAG, "tin");
    }

    void retag(Disk disk, String tier) {
        var change = new VolumeLabels.Change(Optional.empty(), Map.of(TAG, tier), List.of());
        stage.tries(
                "retag",
                disk + " as " + tier,
                () -> disk.site.log(new VolumeCommand.SetLabels(disk.id, change)));
        // The next change may come before the policies have seen this one.
        world.pause(world.chance(0.8) ? 3 * World.SECOND : World.MS);
    }

    private Optional<Long> anyGrace() {
        return world.chance(0.5)
                ? Optional.empty()
                : Optional.of(world.oneOf(List.of(0L, 20_000L, 20_000L, HOUR, 7 * DAY)));
    }

    void removePolicy(Site site) {
        String tier = world.oneOf(TIERS);
        stage.tries("remove policy", site + "/" + tier, () -> site.chains().removePolicy(tier));
    }

    private void changePolicy(Disk disk) {
        Site site = disk.site;
        var request = new BackupPolicyRequest(policy(tierOf(disk), world.oneOf(RULES)), anyGrace());
        replace(
                "set policy",
                disk,
                request,
                undo -> {
                    undo.accept(site.chains().preview(request));
                    site.chains().setPolicy(request);
                });
    }

    private void reschedule(Disk disk) {
        Site site = disk.site;
        var request =
                new BackupScheduleRequest(
                        List.of(disk.name()), Stage.STORE, world.oneOf(RULES), false, anyGrace());
        replace(
                "change rules",
                disk,
                request,
                undo -> {
                    undo.accept(site.chains().preview(request));
                    site.chains().schedule(request);
                });
    }

    private void replace(
            String kind, Disk disk, Object request, Consumer<Consumer<SchedulePreview>> change) {
        List<String> undo = new ArrayList<>();
        if (stage.tries(
                        kind,
                        disk.site + " " + request,
                        () -> change.accept(preview -> undo.addAll(preview.undo())))
                && world.chance(0.6)) {
            undo.forEach(command -> stage.tries("undo", command, () -> type(disk, command)));
        }
    }

    /** Runs a command as it was printed. */
    private void type(Disk disk, String command) {
        List<String> words = List.of(command.split(" "));
        List<BackupRule> rules = new ArrayList<>();
        for (int i = 0; i < words.size(); i++) {
            if (words.get(i).equals("--every")) {
                rules.add(rule(millis(words.get(i + 1)), millis(words.get(i + 3))));
            }
        }
        if (words.contains("--off")) {
            volumes.unschedule(disk);
        } else if (words.get(2).equals("policy")) {
            Optional<Long> keepMs =
                    Optional.of(words.indexOf("--keep-deleted"))
                            .filter(at -> at > 0)
                            .map(at -> millis(words.get(at + 1)));
            disk.site
                    .chains()
                    .setPolicy(
                            new BackupPolicyRequest(
                                    policy(words.get(4), rules, keepMs), Optional.empty()));
        } else {
            List<String> names = words.subList(3, words.indexOf("--to"));
            disk.site
                    .chains()
                    .schedule(new BackupScheduleRequest(names, Stage.STORE, rules, false));
        }
    }

    private static long millis(String time) {
        int last = time.length() - 1;
        return Long.parseLong(time.substring(0, last)) * UNITS.get(time.charAt(last));
    }

    private void withWrongClocks(Disk disk) {
        withWrongClocks(
                disk.site,
                () -> {
                    for (int i = world.random().nextInt(1, 3); i > 0; i--) {
                        change(disk);
                    }
                    backUp(disk);
                },
                () -> backUp(disk));
    }

    void withWrongClocks(Site site, Runnable meanwhile, Runnable afterwards) {
        List<WorkerHost> hosts = stage.hostsOf(site);
        long aheadMs = world.oneOf(List.of(12 * MINUTE, 45 * DAY, 45 * DAY, -45 * DAY));
        WrongClocks clocks = new WrongClocks(Scheduler::now);
        switch (world.random().nextInt(6)) {
            case 0 -> clocks.hear(0, 0, 0).hear(0, aheadMs);
            case 1 -> clocks.hear(0, 0, 0).hear(aheadMs, aheadMs, aheadMs);
            case 2, 3 -> clocks.hearOfJump(aheadMs);
            default -> clocks.hear(0, aheadMs);
        }
        stage.tries(
                "wrong clocks",
                site + " " + clocks.clock().time().state() + " by " + aheadMs / 1000 + " s",
                () -> {
                    hosts.forEach(WorkerHost::stop);
                    world.pause(World.SECOND);
                    site.restart(clocks.clock());
                    // The workers may run on nodes whose clocks are wrong.
                    long theirsMs = world.chance(0.8) ? aheadMs : 0;
                    hosts.forEach(host -> host.clockAheadMs = theirsMs);
                    hosts.forEach(WorkerHost::start);
                });
        // Then a backup begins by the wrong time, and is published by the right one.
        boolean stalls = world.chance(0.4);
        hosts.forEach(host -> host.reachesStore = !stalls);
        meanwhile.run();
        world.trace("the clocks agree");
        clocks.hear(0, 0, 0);
        hosts.forEach(host -> host.reachesStore = true);
        afterwards.run();
        hosts.forEach(host -> host.clockAheadMs = 0);
    }

    private void backUpAfter(Disk disk, long ms) {
        skip(disk.site, ms);
        backUp(disk);
    }

    /** Without workers, time costs nothing to simulate. */
    void skip(Site site, long ms) {
        world.trace("no worker runs for " + ms / 1000 + " s");
        stage.hostsOf(site).forEach(WorkerHost::stop);
        world.pause(ms * World.MS);
        stage.hostsOf(site).forEach(WorkerHost::start);
    }

    /** Unlike {@link Volumes#backUp}, it does not go by the backup's date. */
    void backUp(Disk disk) {
        volumes.write(disk);
        stage.chainOf(disk)
                .ifPresent(
                        chain ->
                                stage.tries(
                                        "order backup",
                                        disk,
                                        () -> disk.site.chains().backUp(chain.id())));
        world.pause(4 * World.SECOND);
    }
}
