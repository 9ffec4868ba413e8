package io.mirach.tls;

import java.net.http.HttpRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets a few requests of an HTTP client connect to a node at a time. A hundred TLS handshakes side
 * by side share the processors, so all miss the time limit of a connection; in turn, none does.
 * Thread-safe.
 */
public final class Handshakes {
    static final int AT_ONCE = 4;

    private record Line(Semaphore places, AtomicLong connected) {}

    private final Duration patience;
    private final Map<String, Line> byNode = new ConcurrentHashMap<>();

    /**
     * @param patience if no request has connected for so long, the node is away, and nobody waits
     *     for a turn to find that out
     */
    public Handshakes(Duration patience) {
        this.patience = patience;
    }

    /** Blocks. */
    public Turn await(HttpRequest request) throws InterruptedException {
        Line line =
                byNode.computeIfAbsent(
                        request.uri().getAuthority(),
                        node -> new Line(new Semaphore(AT_ONCE, true), new AtomicLong()));
        long before;
        do {
            before = line.connected().get();
            if (line.places().tryAcquire(patience.toMillis(), TimeUnit.MILLISECONDS)) {
                return new Turn(request, line, true);
            }
        } while (line.connected().get() != before);
        return new Turn(request, line, false);
    }

    /** Ends when its request has a connection, or when it is closed. */
    public static final class Turn implements AutoCloseable {
        private final HttpRequest plain;
        private final Line line;
        private final AtomicBoolean hasPlace;

        private Turn(HttpRequest plain, Line line, boolean hasPlace) {
            this.plain = plain;
            this.line = line;
            this.hasPlace = new AtomicBoolean(hasPlace);
        }

        /** The one to send. */
        public HttpRequest request() {
            HttpRequest.BodyPublisher body =
                    plain.bodyPublisher().orElseGet(HttpRequest.BodyPublishers::noBody);
            HttpRequest.BodyPublisher watched =
                    new HttpRequest.BodyPublisher() {
                        // The JDK tells of no connection, but asks this when it writes the headers.
                        @Override
                        public long contentLength() {
                            line.connected().incrementAndGet();
                            close();
                            return body.contentLength();
                        }

                        @Override
                        public void subscribe(Flow.Subscriber<? super ByteBuffer> connection) {
                            body.subscribe(connection);
                        }
                    };
            return HttpRequest.newBuilder(plain, (name, value) -> true)
                    .method(plain.method(), watched)
                    .build();
        }

        @Override
        public void close() {
            if (hasPlace.getAndSet(false)) {
                line.places().release();
            }
        }
    }
}
