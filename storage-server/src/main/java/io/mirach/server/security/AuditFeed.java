package io.mirach.server.security;

import io.mirach.client.transport.NodeAddress;
import io.mirach.model.trust.AuditRecord;
import io.mirach.protocol.Json;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.AuditCommand;
import io.mirach.server.metadata.audit.AuditLog;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the audit log to a syslog daemon by TCP, while this node leads the meta group. It goes on
 * from a logged cursor, so a record may come twice, and none that is kept is left out. It has a
 * thread of its own, on which it blocks: a daemon that is away holds up nothing else.
 */
public final class AuditFeed implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditFeed.class);
    // So many fit a socket's buffers, so that writing does not wait.
    private static final int BATCH = 64;
    private static final int TIMEOUT_MS = 5000;
    // Facility 13, "log audit"; severity 6, "informational".
    private static final String PRIORITY = "<110>1 ";

    private final NodeAddress daemon;
    private final String node;
    private final MetaGroup meta;
    private final ScheduledExecutorService thread =
            Scheduler.timer(new DefaultThreadFactory("mirach-audit", true));
    private boolean failing;

    public AuditFeed(NodeAddress daemon, String node, MetaGroup meta) {
        this.daemon = daemon;
        this.node = node;
        this.meta = meta;
    }

    public void start() {
        thread.scheduleWithFixedDelay(this::catchUp, 1, 1, TimeUnit.SECONDS);
    }

    private void catchUp() {
        AuditLog log = meta.state().audit();
        long sent = log.delivered();
        try {
            while (meta.leads() && sent < log.newest()) {
                List<AuditRecord> batch = log.after(sent).limit(BATCH).toList();
                send(batch);
                sent = batch.get(batch.size() - 1).number();
            }
            failing = false;
        } catch (IOException | RuntimeException e) {
            if (!failing) {
                LOG.warn("syslog at {} does not take the audit log: {}", daemon, e.toString());
            }
            failing = true;
        }
        if (sent > log.delivered()) {
            meta.propose(new AuditCommand.Delivered(sent));
        }
    }

    /** Syslog acknowledges nothing. But a daemon closes its side only after it has read all. */
    private void send(List<AuditRecord> batch) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (AuditRecord record : batch) {
            lines.append(PRIORITY)
                    .append(Instant.ofEpochMilli(record.event().timeMs()))
                    .append(' ')
                    .append(node)
                    .append(" mirach - audit - ")
                    .append(Json.mapper().writeValueAsString(record))
                    .append('\n');
        }
        try (Socket socket = new Socket()) {
            socket.connect(daemon.resolve(), TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.getOutputStream().write(lines.toString().getBytes(StandardCharsets.UTF_8));
            socket.shutdownOutput();
            if (socket.getInputStream().read() >= 0) {
                throw new IOException("it answers, which syslog does not");
            }
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
