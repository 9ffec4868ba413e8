package io.mirach.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.os.Subprocess.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SubprocessTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final List<String> TALKS = sh("cat; echo $LC_ALL; echo bad >&2; exit 3");

    private static List<String> sh(String script) {
        return List.of("sh", "-c", script);
    }

    @Test
    void aProgramHasNoInputAndTheCLocale() throws Exception {
        assertThat(Subprocess.runToEnd(TALKS)).isEqualTo(new Outcome(3, "C\nbad", ""));
        assertThat(Subprocess.runWithin(LONG, TALKS)).contains(new Outcome(3, "C\n", "bad"));
        List<String> lines = new ArrayList<>();
        assertThat(Subprocess.follow(TALKS, lines::add)).isEqualTo(new Outcome(3, "", "bad"));
        assertThat(lines).containsExactly("C");
    }

    @Test
    void neitherPipeFillsUp() throws Exception {
        Outcome outcome =
                Subprocess.runWithin(LONG, sh("seq 100000 >&2; seq 100000")).orElseThrow();
        assertThat(outcome.output()).endsWith("100000\n");
        assertThat(outcome.complaint()).endsWith("100000");
    }

    @Test
    void aLateProgramHasNoOutcome() throws Exception {
        assertThat(Subprocess.runWithin(Duration.ofMillis(50), List.of("sleep", "600"))).isEmpty();
    }

    @Test
    void anInterruptKillsAFollowedProgram() throws Exception {
        Thread caller = Thread.currentThread();
        CompletableFuture<ProcessHandle> program = new CompletableFuture<>();
        assertThatThrownBy(
                        () ->
                                Subprocess.follow(
                                        sh("echo $$; exec sleep 600"),
                                        pid -> {
                                            ProcessHandle.of(Long.parseLong(pid))
                                                    .ifPresent(program::complete);
                                            caller.interrupt();
                                        }))
                .isInstanceOf(InterruptedException.class);
        assertThat(program.get().onExit().get(1, TimeUnit.MINUTES).isAlive()).isFalse();
    }

    @Test
    void aMissingProgramFails() {
        assertThatIOException().isThrownBy(() -> Subprocess.runToEnd(List.of("/nonexistent")));
    }
}
