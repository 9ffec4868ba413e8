package io.mirach.nvme;

import io.mirach.client.Requester;
import io.mirach.client.VolumeIo;
import io.mirach.model.Reservations;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ReservationChange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A shared volume whose requests wait until the test lets them go on. As in the client, those of a
 * cancelled requester then fail.
 */
final class CutOffVolume {
    final List<String> served = new CopyOnWriteArrayList<>();
    private final BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();

    /** The target holds its attachment from now on. */
    CutOffVolume(OneSubsystem target) {
        target.due = true;
        target.subsystem.look();
        target.due = false;
        target.takeovers.remove().complete(new View(new Requester()));
    }

    /** Waits for a request, and returns what lets it go on. */
    Runnable next() throws InterruptedException {
        return Objects.requireNonNull(waiting.poll(30, TimeUnit.SECONDS), "no request");
    }

    private final class View implements VolumeIo {
        private final Requester requester;

        View(Requester requester) {
            this.requester = requester;
        }

        private <T> CompletableFuture<T> request(String what, T answer) {
            CompletableFuture<T> outcome = new CompletableFuture<>();
            waiting.add(
                    () -> {
                        if (requester.isCancelled()) {
                            outcome.completeExceptionally(
                                    new MirachException(ErrorCode.NOT_ATTACHED, "cancelled"));
                        } else {
                            served.add(what);
                            outcome.complete(answer);
                        }
                    });
            return outcome;
        }

        @Override
        public VolumeIo forRequester(Requester other) {
            return new View(other);
        }

        @Override
        public CompletableFuture<Void> reserve(ReservationChange change) {
            return request(change.action().name(), null);
        }

        @Override
        public CompletableFuture<Reservations> reservations() {
            return request("report", Reservations.NONE);
        }

        @Override
        public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
            return request("read", Unpooled.wrappedBuffer(new byte[lengthBytes]));
        }

        @Override
        public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
            data.release();
            return request("write", null);
        }

        @Override
        public CompletableFuture<Void> writeZeroes(long offset, long length, boolean keep) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> discard(long offsetBytes, long lengthBytes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> flush() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Allocation> allocation(long offset, long length, int maxRuns) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String name() {
            return "db";
        }

        @Override
        public long sizeBytes() {
            return OneSubsystem.SIZE_BYTES;
        }

        @Override
        public boolean readOnly() {
            return false;
        }

        @Override
        public CompletableFuture<Void> closed() {
            return new CompletableFuture<>();
        }
    }
}
