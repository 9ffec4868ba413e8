package io.mirach.server.backup;

import static io.mirach.server.TestRecords.backupStoreOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.work.KeySurvey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.Json;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.WrappingKey;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class KeySurveysTest {
    private static final String KEY = "file-" + "0".repeat(32);
    private long nowMs;
    private final Workers workers = new Workers(() -> nowMs);
    private Backups backups =
            Backups.NONE
                    .with(backupStoreOf("paris", "/paris", new UUID(1, 1), true, false))
                    .with(key("one"));

    private static WrappingKey key(String sample) {
        return new WrappingKey(
                KEY,
                1,
                "default",
                Optional.empty(),
                Optional.of(new WrappedKey(KEY, sample, "check")),
                0,
                0,
                Optional.empty(),
                Optional.empty());
    }

    private void answer(String newestVersion, int behind) {
        KeySurvey.Finding found =
                new KeySurvey.Finding(
                        Optional.of("v1"), Optional.of(newestVersion), behind, Optional.empty());
        String json = Json.mapper().valueToTree(new KeySurvey(5, Map.of(KEY, found))).toString();
        workers.ended(
                "worker",
                new KeySurveys(backups, workers).due().get(0).id(),
                Optional.empty(),
                json);
    }

    private KeyView view() {
        return new KeyReports(backups, new KeySurveys(backups, workers), 1000)
                .all(key -> Optional.empty())
                .get(0);
    }

    @Test
    void nothingIsBehindOnlyByARecentSurveyOfThePresentVersion() {
        assertThat(view().chainsBehind()).isPositive();
        answer("v1", 0);
        assertThat(view().chainsBehind()).isZero();
        assertThat(view().problem()).isEmpty();
        nowMs += 1001;
        assertThat(view().chainsBehind()).isPositive();
        answer("v1", 0);
        backups = backups.with(key("two"));
        assertThat(view().chainsBehind()).isPositive();
        assertThat(view().problem()).isPresent();
    }

    @Test
    void aRotationElsewhereMakesTheKeyUnchecked() {
        answer("v2", 3);
        assertThat(view().state()).isEqualTo(KeyView.State.UNCHECKED);
        assertThat(view().chainsBehind()).isEqualTo(3);
    }
}
