package io.mirach.server.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.backup.BackupSettings;
import io.mirach.backup.worker.BackupWorker;
import io.mirach.backup.worker.WorkerConfig;
import io.mirach.key.KeyFiles;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.Json;
import io.mirach.server.InProcessCluster;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;

/** The worker and the key officer of {@code backup-requests.txt}, and what its words stand for. */
public final class BackupExamples implements AutoCloseable {
    private final Map<String, String> words = new HashMap<>();
    private final KeyFiles keys;
    private final BackupWorker worker;

    public BackupExamples(InProcessCluster cluster, Path folder, Credentials credentials)
            throws IOException {
        Path keyFolder = folder.resolve("keys");
        keys = new KeyFiles(keyFolder);
        words.put("KEY", keys.create());
        words.put("/mnt/backups", Files.createDirectory(folder.resolve("store")).toString());
        BackupSettings settings = BackupSettings.ofEnvironment(Optional.of(keyFolder), Map.of());
        worker =
                BackupWorker.start(
                        new WorkerConfig(settings, 0, 0),
                        "worker",
                        "host",
                        cluster.admin()::endpoints,
                        credentials,
                        Clock.systemUTC());
    }

    public String filled(String example) {
        String text = example;
        for (Map.Entry<String, String> word : words.entrySet()) {
            text = text.replace(word.getKey(), word.getValue());
        }
        return text;
    }

    public void heard(HttpResponse<String> answer) throws IOException {
        JsonNode view = Json.mapper().readTree(answer.body());
        if (answer.uri().getPath().matches("/v1/(master-keys|projects)\\b.*")) {
            // These keys are in the nodes' key service.
            return;
        }
        if (view.has("sample")) {
            WrappedKey sample = Json.mapper().treeToValue(view.get("sample"), WrappedKey.class);
            words.put("PLAIN", HexFormat.of().formatHex(keys.unwrap(sample)));
        }
        if (view.path("id").isNumber()) {
            words.put("ID", view.get("id").asText());
        }
        if (answer.uri().getPath().equals(BackupPaths.SCHEDULES)) {
            words.put("CHAIN", view.at("/0/id").asText());
        }
        view.path("keys").forEach(key -> keys.destroy(key.asText()));
    }

    @Override
    public void close() {
        worker.close();
    }
}
