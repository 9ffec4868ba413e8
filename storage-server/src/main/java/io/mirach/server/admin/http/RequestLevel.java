package io.mirach.server.admin.http;

import io.javalin.http.Context;
import io.mirach.model.ClusterLevel;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.MetaGroup;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Headers and parameters of later levels. A leader of level 0 would ignore them, and delete the
 * wrong volume, say. So they are refused below that level, and never passed on.
 */
public final class RequestLevel {
    static final List<String> HEADERS = List.of(IfMatch.HEADER, IdempotencyKey.HEADER);

    private static final List<String> PARAMETERS = List.of("wait", "deferred");
    private static final Pattern ONE_VOLUME = Pattern.compile("/v1/(volumes|trash)/[^/].*");

    private RequestLevel() {}

    /**
     * Fails unless all that the request asks for is heeded at the level, which is looked up only if
     * it matters.
     */
    public static void require(Context request, IntSupplier level) {
        if (request.header(IfMatch.HEADER) != null
                && !ONE_VOLUME.matcher(request.path()).matches()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    IfMatch.HEADER + " is for paths that name a volume or snapshot");
        }
        Optional<String> newer =
                Stream.concat(
                                HEADERS.stream().filter(name -> request.header(name) != null),
                                PARAMETERS.stream()
                                        .filter(name -> request.queryParam(name) != null)
                                        .map(name -> "?" + name))
                        .findFirst();
        if (newer.isPresent() && level.getAsInt() < 1) {
            throw MetaGroup.levelTooLow(1, newer.get());
        }
        // An older node that passes a page on drops its link, and the list would seem to end there.
        if (Paging.PARAMETERS.stream().anyMatch(name -> request.queryParam(name) != null)
                && level.getAsInt() < ClusterLevel.MAP_IN_PARTS) {
            throw MetaGroup.levelTooLow(ClusterLevel.MAP_IN_PARTS, "a list in pages");
        }
    }
}
