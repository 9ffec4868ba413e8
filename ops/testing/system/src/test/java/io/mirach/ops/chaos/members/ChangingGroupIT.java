package io.mirach.ops.chaos.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.cli.CliClock;
import io.mirach.ops.chaos.members.ChangingGroup.Outcome;
import io.mirach.ops.chaos.members.Moment.Back;
import io.mirach.ops.chaos.members.Moment.Sight;
import io.mirach.ops.chaos.members.Moment.Step;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A leader is killed right after each step of a change of members. {@code ops/testing/chaos/run
 * members} draws the moment, also within a step.
 */
class ChangingGroupIT {
    // The new member has heard of the step by then.
    private static final int DELAY_MICROS = 50_000;

    @TempDir Path folder;

    @ParameterizedTest
    @EnumSource(Step.class)
    void theOthersGoOnAndFinishTheChange(Step step) throws Exception {
        List<KillableHost> hosts = KillableHost.some(4, folder);
        hosts.forEach(KillableHost::start);
        try (ChangingGroup group = new ChangingGroup(hosts, CliClock.system())) {
            Moment moment = new Moment(step, Sight.DONE, DELAY_MICROS, 0, Back.AFTER_THE_CHANGE);
            Outcome outcome = group.round(moment, new Random(step.ordinal()));
            assertThat(outcome.standstill()).isEmpty();
        } finally {
            hosts.forEach(KillableHost::kill);
        }
    }
}
