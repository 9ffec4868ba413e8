package io.mirach.server.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.key.KeyFiles;
import io.mirach.model.backup.WrappedKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyAdminTest {
    @ParameterizedTest
    @ValueSource(strings = {"one", "two"})
    void workersWhoseKeyFilesDifferGiveNoSample(String ahead, @TempDir Path one, @TempDir Path two)
            throws IOException {
        Function<String, KeyFiles> files = worker -> new KeyFiles(worker.equals("one") ? one : two);
        String key = files.apply("one").create();
        Files.copy(files.apply("one").fileOf(key), files.apply("two").fileOf(key));
        Supplier<WrappedKey> sample =
                () ->
                        KeyAdmin.sampleOfAll(
                                List.of("one", "two"),
                                (worker, other) -> {
                                    KeyFiles own = files.apply(worker.orElseThrow());
                                    other.ifPresent(own::unwrap);
                                    return own.wrap(key, new byte[32]);
                                });
        assertThat(sample.get().key()).isEqualTo(key);

        files.apply(ahead).rotate(key);
        assertThatThrownBy(sample::get).hasMessageContaining("lacks a version");
    }
}
