package io.mirach.nvme;

import io.mirach.model.HostOrder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Carries a {@link ChapExchange} in the commands Authentication Send and Receive. It refuses all
 * other commands until the first exchange has succeeded. Later exchanges run beside the queue's
 * work. Any failure ends the connection.
 */
// Confined to its connection's event loop.
final class Authentication {
    private static final int SEND = 5;
    private static final int RECEIVE = 6;
    // SECP, SPSP1 and SPSP0.
    private static final int PROTOCOL = 0xe9_01_01;
    private static final int MAX_BYTES = 64 << 10;

    /** Makes a queue of the connection, or ends it. */
    interface Admission {
        /**
         * @param proven the orders whose secret the host has
         * @param last the command for which the host waits
         * @param answer completes that command successfully
         */
        void admit(List<HostOrder> proven, Command last, Runnable answer);
    }

    private final QueueConnection connection;
    private final ChapExchange exchange;
    private final Executor arithmetic;
    private final Admission admission;

    private ChapExchange.@Nullable Step unfetched;
    private boolean busy;
    private boolean admitted;

    Authentication(
            QueueConnection connection,
            ChapExchange exchange,
            Executor arithmetic,
            Admission admission) {
        this.connection = connection;
        this.exchange = exchange;
        this.arithmetic = arithmetic;
        this.admission = admission;
    }

    boolean takes(Command command) {
        return !admitted || command.isFabrics(SEND) || command.isFabrics(RECEIVE);
    }

    /** Owns the command's data. */
    void onCommand(Command command) {
        boolean sends = command.isFabrics(SEND);
        long length = Integer.toUnsignedLong(command.dword11);
        Status form = sends ? command.bringsData(length) : command.expectsData(length);
        byte[] message = ByteBufUtil.getBytes(command.data());
        command.takeData().release();
        if (!sends && !command.isFabrics(RECEIVE)) {
            refuse(command, Status.AUTHENTICATION_REQUIRED);
        } else if (command.dword10 >>> 8 != PROTOCOL || length > MAX_BYTES) {
            refuse(command, Status.INVALID_FIELD);
        } else if (form != Status.SUCCESS) {
            refuse(command, form);
        } else if (busy || sends == (unfetched != null)) {
            refuse(command, Status.SEQUENCE_ERROR);
        } else if (unfetched == null) {
            send(command, message);
        } else {
            receive(command, unfetched, (int) length);
        }
    }

    private void send(Command command, byte[] message) {
        busy = true;
        Runnable answer =
                () -> {
                    busy = false;
                    connection.answer(command.id, Status.SUCCESS, 0);
                };
        // Unlike supplyAsync, this turns a full queue into a failure of the step.
        connection.after(
                CompletableFuture.completedFuture(message)
                        .thenApplyAsync(exchange::accept, arithmetic),
                step -> {
                    if (step.message().isReadable()) {
                        unfetched = step;
                        answer.run();
                    } else {
                        conclude(step, command, answer);
                    }
                });
    }

    private void receive(Command command, ChapExchange.Step step, int length) {
        ByteBuf message = step.message();
        if (length < message.readableBytes()) {
            refuse(command, Status.INVALID_FIELD);
            return;
        }
        unfetched = null;
        busy = true;
        message.writeZero(length - message.readableBytes());
        conclude(
                step,
                command,
                () -> {
                    busy = false;
                    connection.answer(command.id, message, () -> {});
                });
    }

    private void conclude(ChapExchange.Step step, Command last, Runnable answer) {
        if (admitted || step.proven().isEmpty()) {
            answer.run();
            step.failure().ifPresent(why -> connection.giveUp("authentication failed: " + why));
        } else {
            admission.admit(
                    step.proven(),
                    last,
                    () -> {
                        admitted = true;
                        answer.run();
                    });
        }
    }

    private void refuse(Command command, Status status) {
        connection.answer(command.id, status, 0);
        connection.giveUp("authentication failed: " + status);
    }
}
