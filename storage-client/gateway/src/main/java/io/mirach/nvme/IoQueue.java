package io.mirach.nvme;

import io.mirach.client.VolumeIo;
import io.mirach.client.transport.Slices;
import io.mirach.client.transport.WriteBatch;
import io.mirach.nvme.PduReader.DataHeader;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.serving.PayloadCollector;
import io.mirach.serving.SessionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An I/O queue. A command waits for QoS limits and memory, then for its data, then for the
 * controller to be bound, then for the volume. What has not started when the connection ends is
 * dropped.
 */
// Confined to its connection's event loop, but for tryHeldAgain.
final class IoQueue implements Queue {
    private static final Logger LOG = LoggerFactory.getLogger(IoQueue.class);

    private record Transfer(Command command, PayloadCollector received) {}

    private record Outcome(Command command, @Nullable ByteBuf data, @Nullable Throwable failure) {}

    private final QueueConnection connection;
    private final Controller controller;
    private final SessionMemory<Command> memory;
    private final WriteBatch<Outcome> outcomes;
    private final WaitingCommands withoutMemory;
    private final Map<Integer, Transfer> transfers = new HashMap<>();
    private List<Command> held = new ArrayList<>();
    private int openCommands;
    private int lastTag;
    private boolean retryDue;
    private boolean draining;
    private boolean ended;

    IoQueue(QueueConnection connection, Controller controller) {
        this.connection = connection;
        this.controller = controller;
        this.withoutMemory = new WaitingCommands(connection.budget());
        this.memory =
                new SessionMemory<>(
                        connection.budget(),
                        connection.limits().maxPooledBytes(),
                        new BlockCommands.Needs(controller),
                        () -> connection.onLoop(this::takeMemory));
        this.outcomes =
                new WriteBatch<>(
                        connection.channel().eventLoop(),
                        this::answer,
                        connection::flush,
                        outcome -> ReferenceCountUtil.release(outcome.data()));
    }

    QueueConnection connection() {
        return connection;
    }

    @Override
    public void onCommand(Command command) {
        openCommands++;
        command.requester = controller.requester();
        Status verdict = BlockCommands.judge(command, controller.subsystem);
        if (verdict == Status.SUCCESS) {
            withoutMemory.add(command);
            takeMemory();
        } else {
            finish(command, verdict);
        }
    }

    private void takeMemory() {
        admit(false);
    }

    private void admit(boolean socketIsDrained) {
        Command command = withoutMemory.next(socketIsDrained);
        while (command != null && memory.reserve(command)) {
            withoutMemory.admitted(command);
            if (BlockCommands.lacksData(command)) {
                askForData(command);
            } else {
                start(command);
            }
            command = withoutMemory.next(socketIsDrained);
        }
        readIfPossible();
        if (command == null && !withoutMemory.isEmpty() && !draining) {
            // The loop polls its sockets before it runs a scheduled task.
            draining = true;
            connection.channel().eventLoop().schedule(this::onDrained, 100, TimeUnit.MICROSECONDS);
        }
    }

    private void onDrained() {
        draining = false;
        admit(!withoutMemory.holdsData());
        connection.flush();
    }

    /** Data that was asked for holds memory, and comes behind other commands: so it is read. */
    private void readIfPossible() {
        connection.channel().config().setAutoRead(!withoutMemory.holdsData() || awaitsData());
    }

    private void askForData(Command command) {
        PayloadCollector received = new PayloadCollector(connection.channel().alloc());
        received.expect((int) command.lengthBytes);
        do {
            lastTag = (lastTag + 1) & 0xffff;
        } while (transfers.putIfAbsent(lastTag, new Transfer(command, received)) != null);
        connection.askForData(command.id, lastTag, (int) command.lengthBytes);
    }

    @Override
    public boolean awaitsData() {
        return !transfers.isEmpty();
    }

    @Override
    public void onDataHeader(DataHeader header) throws TransportError {
        Transfer transfer = transfers.get(header.tag());
        if (transfer == null) {
            throw TransportError.inField(DataHeader.TAG_AT, "no data was asked for by that tag");
        }
        if (transfer.command().id != header.commandId()) {
            throw TransportError.inField(DataHeader.COMMAND_AT, "the tag is another command's");
        }
        int missingBytes = transfer.received().remainingBytes();
        if (header.offsetBytes() != transfer.command().lengthBytes - missingBytes
                || header.lengthBytes() > missingBytes) {
            throw new TransportError(
                    TransportError.Kind.DATA_OUT_OF_RANGE, 0, "other data than was asked for");
        }
    }

    @Override
    public void onData(DataHeader header, ByteBuf data) {
        Transfer transfer = Objects.requireNonNull(transfers.get(header.tag()));
        boolean last =
                header.offsetBytes() + header.lengthBytes() == transfer.command().lengthBytes;
        if (header.offsetBytes() == 0 && last) {
            transfer.command().setData(data);
        } else {
            transfer.received().take(data);
            data.release();
            if (!last) {
                return;
            }
            transfer.command().setData(transfer.received().complete());
        }
        transfers.remove(header.tag());
        start(transfer.command());
        readIfPossible();
    }

    private void start(Command command) {
        VolumeIo volume = controller.beginRequest();
        if (command.isCancelled() && BlockCommands.changes(command)) {
            if (volume != null) {
                controller.endRequest();
            }
            finish(
                    command,
                    controller.hasEndedIo() ? Status.INACCESSIBLE : Status.RESERVATION_CONFLICT);
            return;
        }
        if (volume == null) {
            if (controller.letsWait()) {
                held.add(command);
            } else {
                finish(command, Status.INACCESSIBLE);
            }
            return;
        }
        CompletableFuture<?> outcome;
        try {
            outcome = BlockCommands.start(command, volume, controller);
        } catch (RuntimeException failure) {
            outcome = CompletableFuture.failedFuture(failure);
        }
        outcome.whenComplete(
                (reply, failure) -> {
                    controller.endRequest();
                    outcomes.add(new Outcome(command, (ByteBuf) reply, failure));
                });
    }

    /** Callable from any thread. */
    void tryHeldAgain() {
        connection.onLoop(
                () -> {
                    List<Command> again = held;
                    held = new ArrayList<>();
                    again.forEach(this::start);
                });
    }

    private void answer(Outcome outcome) {
        Command command = outcome.command();
        ByteBuf data = outcome.data();
        // Read first: the end of I/O is set before it cancels.
        boolean cancelled = outcome.failure() != null && command.isCancelled();
        if (outcome.failure() != null && controller.hasEndedIo()) {
            // The connection is about to close, and the host retries what has no answer.
            release(command);
        } else if (cancelled && BlockCommands.changes(command)) {
            finish(command, Status.RESERVATION_CONFLICT);
        } else if (cancelled) {
            // A preempted host may still be allowed to read.
            command.requester = controller.requester();
            start(command);
        } else if (outcome.failure() != null) {
            finish(command, statusOf(command, FutureFailure.named(outcome.failure())));
        } else if (data == null) {
            finish(command, Status.SUCCESS);
        } else if (data.readableBytes() == command.lengthBytes) {
            connection.answer(
                    command.id,
                    Slices.compactIfQueued(data, connection.channel()),
                    () -> release(command));
        } else {
            LOG.error("{} answered a read with another length", controller.subsystem);
            data.release();
            finish(command, Status.INTERNAL_ERROR);
        }
    }

    private Status statusOf(Command command, MirachException failure) {
        Status status = Status.of(failure.code(), BlockCommands.changes(command));
        if (status == Status.READ_ERROR || status == Status.WRITE_FAULT) {
            controller.subsystem.traffic.mediaErrors.increment();
        } else if (status == Status.INTERNAL_ERROR) {
            LOG.error("a request to {} failed", controller.subsystem, failure);
        }
        return status;
    }

    private void finish(Command command, Status status) {
        release(command);
        connection.answer(command.id, status, 0);
    }

    private void release(Command command) {
        openCommands--;
        command.takeData().release();
        memory.release(command);
        // Not at once: this may run inside a flush, or inside takeMemory.
        if (!withoutMemory.isEmpty() && !retryDue && !ended) {
            retryDue = true;
            connection.onLoop(
                    () -> {
                        retryDue = false;
                        takeMemory();
                    });
        }
    }

    @Override
    public void onEnd() {
        ended = true;
        if (openCommands == 0) {
            controller.leave(this);
        } else {
            // The host could repeat them on another queue, and be overtaken by them.
            controller.endIo();
        }
        memory.cancel();
        withoutMemory.drain(this::release);
        for (Transfer transfer : transfers.values()) {
            transfer.received().release();
            release(transfer.command());
        }
        transfers.clear();
        held.forEach(this::release);
        held.clear();
    }
}
