package io.mirach.testing;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.netty.buffer.ByteBufAllocator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** The checks on all tests can fail. */
class ChecksTest {
    @Test
    void aLeakFailsOnceAndNamesItsTest() {
        // Enough for a detector that only samples.
        for (int i = 0; i < 3_000; i++) {
            ByteBufAllocator.DEFAULT.directBuffer(1);
        }
        assertThatThrownBy(LeakCheck::requireNoLeaks)
                .hasMessageContaining("ChecksTest#aLeakFailsOnceAndNamesItsTest");
        LeakCheck.requireNoLeaks();
    }

    @Test
    void everyKindOfSkipFailsUnlessItIsListed() {
        SkipCheck check = new SkipCheck();
        var request =
                LauncherDiscoveryRequestBuilder.request()
                        .selectors(
                                selectClass(Skipping.class),
                                selectClass(Unprepared.class),
                                selectClass(Off.class),
                                selectClass(CsiGuestIT.class));
        LauncherFactory.create(
                        LauncherConfig.builder()
                                .enableLauncherSessionListenerAutoRegistration(false)
                                .build())
                .execute(request.build(), check);
        assertThatThrownBy(() -> check.launcherSessionClosed(null))
                .hasMessageContainingAll(
                        "Skipping#aborted: no client",
                        "Skipping#disabled: later",
                        "Unprepared: no root",
                        "Off: never")
                .hasMessageNotContaining("CsiGuestIT");
    }

    // Maven does not look for tests in nested classes.
    static class Skipping {
        @Test
        void aborted() {
            abort("no client");
        }

        @Test
        @Disabled("later")
        void disabled() {}
    }

    static class Unprepared extends Skipping {
        @BeforeAll
        static void prepare() {
            abort("no root");
        }
    }

    @Disabled("never")
    static class Off extends Skipping {}

    @Disabled("listed")
    static class CsiGuestIT extends Skipping {}
}
