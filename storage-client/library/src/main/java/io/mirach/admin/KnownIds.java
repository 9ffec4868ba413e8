package io.mirach.admin;

import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the names of volumes and snapshots meant when a task first saw them. Its later calls carry
 * that id in {@code If-Match}, and follow a volume that is renamed. Thread-safe.
 */
final class KnownIds {
    private static final Pattern NAMES =
            Pattern.compile(Routes.VOLUMES + "/([^/?]+)(?:/snapshots/([^/?]+))?");

    // By VOLUME or VOLUME@SNAPSHOT, as the task calls them.
    private final Map<String, Long> ids = new ConcurrentHashMap<>();
    private final Map<Long, String> newNames = new ConcurrentHashMap<>();

    /** Makes a call. */
    interface Sender {
        Answer send(AdminCall call, Optional<Long> ifMatch);
    }

    /** Notes the ids in an answer. Lists of the whole cluster are no look-up of a name. */
    void learn(AdminCall call, Object answer) {
        Matcher path = NAMES.matcher(call.path());
        boolean named = path.lookingAt();
        if (answer instanceof VolumeView clone
                && named
                && call.path().substring(path.end()).equals("/clones")) {
            // The task itself has given the name a new meaning.
            ids.put(clone.name(), clone.id());
        } else if (answer instanceof VolumeView volume) {
            ids.putIfAbsent(volume.name(), volume.id());
        } else if (answer instanceof SnapshotView snapshot) {
            ids.putIfAbsent(
                    (named ? path.group(1) : snapshot.volume()) + "@" + snapshot.name(),
                    snapshot.id());
        } else if (answer instanceof List<?> list && (named || !call.isRead())) {
            list.forEach(each -> learn(call, each));
        }
    }

    /**
     * Makes the call to what its names meant.
     *
     * @param volumes all of the cluster; asked for only if a name does not fit
     */
    Answer send(AdminCall call, Sender sender, Supplier<Stream<VolumeView>> volumes) {
        Matcher path = NAMES.matcher(call.path());
        if (!path.lookingAt()) {
            return sender.send(call, Optional.empty());
        }
        String name = path.group(1);
        Optional<Long> volume = Optional.ofNullable(ids.get(name));
        Optional<Long> last =
                path.group(2) == null
                        ? volume
                        : Optional.ofNullable(ids.get(name + "@" + path.group(2)));
        while (true) {
            String tried = volume.map(newNames::get).orElse(name);
            String to = Routes.VOLUMES + "/" + tried + call.path().substring(path.end(1));
            try {
                return sender.send(
                        new AdminCall(call.method(), to, call.body(), call.isRepeatable()), last);
            } catch (MirachException e) {
                if (volume.isEmpty() || !mayBeRenamed(e.code())) {
                    throw e;
                }
                long id = volume.get();
                String now =
                        volumes.get()
                                .filter(
                                        each ->
                                                each.id() == id
                                                        && each.state() != Volume.State.DELETING)
                                .findFirst()
                                .orElseThrow(
                                        () ->
                                                new MirachException(
                                                        ErrorCode.NO_SUCH_VOLUME,
                                                        "volume " + name + " was deleted meanwhile",
                                                        e))
                                .name();
                if (now.equals(tried)) {
                    throw e;
                }
                newNames.put(id, now);
            }
        }
    }

    private static boolean mayBeRenamed(ErrorCode code) {
        return code == ErrorCode.PRECONDITION_FAILED
                || code == ErrorCode.NO_SUCH_VOLUME
                || code == ErrorCode.NO_SUCH_SNAPSHOT;
    }
}
