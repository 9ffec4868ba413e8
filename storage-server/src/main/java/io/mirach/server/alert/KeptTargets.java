package io.mirach.server.alert;

import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.Json;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's own copy of the targets, in its state-dir. Without a quorum, a node that restarts may
 * have an older replica of the meta group, or none. Changes block. Thread-safe.
 */
final class KeptTargets {
    static final String FILE = "alerts.json";

    private static final Logger LOG = LoggerFactory.getLogger(KeptTargets.class);

    /**
     * @param outageSentAtMs by target: when this node last reported that it has no leader
     */
    record Content(List<AlertTarget> targets, Map<String, Long> outageSentAtMs) {
        Content {
            targets = List.copyOf(targets);
            outageSentAtMs = Map.copyOf(outageSentAtMs);
        }
    }

    private final Optional<Path> file;
    private volatile Content content;

    /**
     * @param stateDir without one, the copy lasts as long as the process
     * @param otherwise the targets if no copy can be read
     */
    KeptTargets(Optional<Path> stateDir, List<AlertTarget> otherwise) {
        this.file = stateDir.map(folder -> folder.resolve(FILE));
        Optional<Content> stored = file.flatMap(KeptTargets::read);
        this.content = stored.orElse(new Content(List.of(), Map.of()));
        if (stored.isEmpty()) {
            keep(otherwise);
        }
    }

    private static Optional<Content> read(Path file) {
        try {
            Optional<String> json = PrivateFiles.read(file);
            return json.isEmpty()
                    ? Optional.empty()
                    : Optional.ofNullable(Json.mapper().readValue(json.get(), Content.class));
        } catch (IOException e) {
            // The parser's message could quote a secret.
            LOG.warn("{} cannot be read, and is ignored: {}", file, e.getClass().getSimpleName());
            return Optional.empty();
        }
    }

    List<AlertTarget> targets() {
        return content.targets();
    }

    Optional<AlertTarget> named(String name) {
        return targets().stream().filter(target -> target.name().equals(name)).findAny();
    }

    synchronized void keep(List<AlertTarget> targets) {
        Map<String, Long> times = new TreeMap<>(content.outageSentAtMs());
        times.keySet().retainAll(targets.stream().map(AlertTarget::name).toList());
        write(new Content(targets, times));
    }

    /** 0 if never. */
    long outageSentAtMs(String name) {
        return content.outageSentAtMs().getOrDefault(name, 0L);
    }

    synchronized void noteOutageSent(String name, long atMs) {
        Map<String, Long> times = new TreeMap<>(content.outageSentAtMs());
        times.put(name, atMs);
        write(new Content(targets(), times));
    }

    /** A full system disk must not silence the node, so the copy in memory changes in any case. */
    private void write(Content next) {
        if (next.equals(content)) {
            return;
        }
        content = next;
        if (file.isPresent()) {
            try {
                PrivateFiles.replace(file.get(), Json.mapper().writeValueAsString(next));
            } catch (IOException e) {
                LOG.warn(
                        "cannot write {}; after a restart, this node may not report a lost quorum: {}",
                        file.get(),
                        e.toString());
            }
        }
    }
}
