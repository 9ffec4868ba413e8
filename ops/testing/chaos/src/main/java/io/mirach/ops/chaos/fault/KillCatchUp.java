package io.mirach.ops.chaos.fault;

import io.mirach.model.PlacementGroupId;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import java.util.StringJoiner;

/** A node catches up by a copy in place, and is killed at each step. Its log tells the steps. */
final class KillCatchUp implements Fault {
    private static final Duration STEP_LIMIT = Duration.ofSeconds(40);
    // Two replicas that have both started wait that long for the third.
    private static final Duration ELECTION_WAIT = Duration.ofMinutes(1);
    private static final String MARKED = "bringing up ";
    private static final String ROUND_FLUSHED = " has received ";
    private static final String LAST_ROUND = ", the last";
    private static final String INSTALLED = " is whole ";

    @Override
    public String name() {
        return "kill-catch-up";
    }

    @Override
    public String description() {
        return "a node that catches up by a copy is killed at each step, and at times its sources";
    }

    @Override
    public boolean touchesDisk() {
        return true;
    }

    @Override
    public Class<? extends Workload> needs() {
        return RegistersWorkload.class;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        StoppedNode victim = StoppedNode.some(scene);
        StringJoiner kills = new StringJoiner(", ", "killed " + victim + " ", "");
        try (victim) {
            scene.needed(RegistersWorkload.class)
                    .spread(new PlacementGroupId(victim.groupNumber()));
            FallBehind.leaveBehind(scene, victim);
            victim.node().slowDownCopies(true);
            try {
                killAtEachStep(new Life(scene, victim), kills);
            } finally {
                victim.node().kill();
                victim.node().slowDownCopies(false);
            }
        }
        return kills.toString();
    }

    /** Ends early if another leader's log brings the replica up, or a step is over too soon. */
    private static void killAtEachStep(Life life, StringJoiner kills) throws InterruptedException {
        Scene scene = life.scene;
        if (!life.restartUntil(MARKED)) {
            kills.add("before any copy");
            return;
        }
        kills.add("once marked");
        if (life.restartUntil(MARKED)) {
            scene.pause(500, 5_000);
            kills.add("amid pages");
        }
        Optional<ClusterNode> away = Optional.empty();
        if (scene.random().nextBoolean()) {
            away = Optional.of(killSources(scene, life.victim));
            life.limit = STEP_LIMIT.plus(ELECTION_WAIT);
            kills.add("with its sources");
        }
        try {
            if (life.restartUntil(ROUND_FLUSHED)) {
                kills.add("after a round");
            }
            if (life.restartUntil(LAST_ROUND)) {
                kills.add(lastStep(life));
            }
        } finally {
            away.ifPresent(ClusterNode::start);
        }
    }

    /** A copy ends once, so one of its last steps is drawn. */
    private static String lastStep(Life life) throws InterruptedException {
        int step = life.scene.random().nextInt(3);
        if (step == 0 || !life.reaches(ROUND_FLUSHED)) {
            return "in the last round";
        }
        return step == 2 && life.reaches(INSTALLED) ? "while its log goes" : "before its log goes";
    }

    /** The next leader is back at its checkpoint, and needs the victim. Returns the former one. */
    private static ClusterNode killSources(Scene scene, StoppedNode victim)
            throws InterruptedException {
        ClusterNode leader = scene.cluster().awaitLeader(victim.groupNumber());
        leader.kill();
        for (ClusterNode node : scene.cluster().nodes()) {
            if (node != leader && node != victim.node()) {
                node.kill();
                node.start();
            }
        }
        return leader;
    }

    /** Follows what the victim says of its copy. */
    private static final class Life {
        final Scene scene;
        final StoppedNode victim;
        Duration limit = STEP_LIMIT;
        private long offset;
        private boolean over;

        Life(Scene scene, StoppedNode victim) {
            this.scene = scene;
            this.victim = victim;
            this.offset = victim.node().log().toFile().length();
        }

        boolean restartUntil(String step) throws InterruptedException {
            victim.node().kill();
            over |= hasSaid(INSTALLED);
            victim.node().start();
            // Until the copy begins.
            scene.workload().setCalm(true);
            return reaches(step);
        }

        boolean reaches(String step) throws InterruptedException {
            long deadline = scene.clock().nanoTime() + limit.toNanos();
            while (!over) {
                if (hasSaid(step)) {
                    return true;
                }
                if (!victim.node().isAlive()) {
                    throw new ChaosException(victim.node().end());
                }
                over |= scene.clock().nanoTime() - deadline > 0;
                scene.pause(1, 1);
            }
            return false;
        }

        /** Reads on up to that step's line. */
        private boolean hasSaid(String step) {
            try (InputStream in = Files.newInputStream(victim.node().log())) {
                in.skipNBytes(offset);
                String text = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
                for (String line : text.substring(0, text.lastIndexOf('\n') + 1).lines().toList()) {
                    offset += line.length() + 1;
                    if (line.contains("BackfillJob") && line.contains(victim.group().toString())) {
                        scene.workload().setCalm(false);
                        over |= line.contains(INSTALLED);
                        if (line.contains(step)) {
                            return true;
                        }
                    }
                }
                return false;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
