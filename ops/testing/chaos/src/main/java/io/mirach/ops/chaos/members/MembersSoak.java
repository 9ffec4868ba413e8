package io.mirach.ops.chaos.members;

import io.mirach.cli.CliClock;
import io.mirach.ops.chaos.members.ChangingGroup.Outcome;
import io.mirach.ops.chaos.members.Moment.Step;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Kills leaders while members change, so many times, in several groups at a time: a round is mostly
 * spent with waiting for an election. Thread-safe.
 */
final class MembersSoak {
    private static final int HOSTS = 4;
    // Then a new one begins: replicas that start apply their whole log.
    private static final int ROUNDS_PER_GROUP = 20;
    private static final int SHOWN_CALLS = 8;
    private static final int ROUNDS_PER_LINE = 100;

    private final int times;
    private final Path folder;
    private final CliClock clock;
    private final Consumer<String> progress;
    private final Random random; // Guarded by this.
    private final Map<Step, List<Duration>> pauses = new EnumMap<>(Step.class); // Guarded by this.
    private int begun; // Guarded by this.
    private int done; // Guarded by this.
    private final List<String> standstills = new ArrayList<>(); // Guarded by this.
    private final List<String> strays = new ArrayList<>(); // Guarded by this.
    private Optional<String> violation = Optional.empty(); // Guarded by this.

    private record Round(int number, Moment moment, Random random) {
        @Override
        public String toString() {
            return "round " + number + ", " + moment;
        }
    }

    /**
     * @param seed of all that is drawn: how threads interleave is not in it
     * @param times how many leaders are killed
     * @param folder for the hosts' logs
     * @param progress takes lines for people
     */
    MembersSoak(long seed, int times, Path folder, CliClock clock, Consumer<String> progress) {
        this.random = new Random(seed);
        this.times = times;
        this.folder = folder;
        this.clock = clock;
        this.progress = progress;
    }

    /**
     * Runs it to its end, or until something is lost or wrong. A group that stands still until its
     * dead leader is back, or a replica that strays from the members, is a violation too, but the
     * run goes on.
     *
     * @param groups how many at a time
     * @return how many violations there were; each has been told as it came
     */
    int run(int groups) throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(groups);
        for (int i = 0; i < groups; i++) {
            Path lane = folder.resolve("group-" + i);
            threads.execute(() -> runLane(lane));
        }
        threads.shutdown();
        while (!threads.awaitTermination(1, TimeUnit.MINUTES)) {
            progress.accept(summary());
        }
        synchronized (this) {
            return standstills.size() + strays.size() + (violation.isPresent() ? 1 : 0);
        }
    }

    private void runLane(Path lane) {
        List<KillableHost> hosts = KillableHost.some(HOSTS, lane);
        try {
            hosts.forEach(KillableHost::start);
            Optional<Round> round = next();
            while (round.isPresent()) {
                round = rounds(hosts, round.get());
            }
        } catch (Throwable t) {
            // Also an Error: too few rounds are no success.
            failed(
                    "a group ended: "
                            + t
                            + " at "
                            + Arrays.stream(t.getStackTrace()).limit(SHOWN_CALLS).toList());
        } finally {
            hosts.forEach(KillableHost::kill);
        }
    }

    /** A group's whole life; returns the round that is the next group's. */
    private Optional<Round> rounds(List<KillableHost> hosts, Round first)
            throws InterruptedException {
        Optional<Round> round = Optional.of(first);
        try (ChangingGroup group = new ChangingGroup(hosts, clock)) {
            for (int i = 0; i < ROUNDS_PER_GROUP && round.isPresent(); i++) {
                Round now = round.get();
                try {
                    ended(now, group.round(now.moment, now.random));
                } catch (BrokenGroupException e) {
                    failed(now + ": " + e.getMessage());
                }
                round = next();
            }
        }
        return round;
    }

    private synchronized Optional<Round> next() {
        if (begun == times || violation.isPresent()) {
            return Optional.empty();
        }
        begun++;
        Random its = new Random(random.nextLong());
        return Optional.of(new Round(begun, Moment.draw(its), its));
    }

    private synchronized void ended(Round round, Outcome outcome) {
        pauses.computeIfAbsent(round.moment.step(), step -> new ArrayList<>()).add(outcome.pause());
        outcome.standstill()
                .map(sight -> round + " stood still without its leader" + sight)
                .ifPresent(what -> note(standstills, what));
        outcome.strayed()
                .map(sight -> round + " left a replica with other members" + sight)
                .ifPresent(what -> note(strays, what));
        done++;
        if (done % ROUNDS_PER_LINE == 0) {
            progress.accept(done + " of " + times + " leaders killed");
        }
    }

    private synchronized void note(List<String> violations, String what) {
        violations.add(what);
        progress.accept("VIOLATION: " + what);
    }

    private synchronized void failed(String what) {
        if (violation.isEmpty()) {
            violation = Optional.of(what);
            progress.accept("VIOLATION: " + what);
        }
    }

    /** How often what was struck, and how long writes waited. */
    synchronized String summary() {
        StringBuilder text = new StringBuilder();
        text.append(done)
                .append(" leaders killed; groups that stood still until theirs was back: ");
        text.append(standstills.size()).append("; replicas that strayed from the members: ");
        text.append(strays.size());
        pauses.forEach(
                (step, all) -> {
                    List<Duration> sorted = new ArrayList<>(all);
                    Collections.sort(sorted);
                    text.append(
                            "%n%-10s %4d times, until a write was taken: median %d ms, worst %d ms"
                                    .formatted(
                                            step.name()
                                                    .toLowerCase(java.util.Locale.ROOT)
                                                    .replace('_', '-'),
                                            sorted.size(),
                                            sorted.get(sorted.size() / 2).toMillis(),
                                            sorted.get(sorted.size() - 1).toMillis()));
                });
        return text.toString();
    }
}
