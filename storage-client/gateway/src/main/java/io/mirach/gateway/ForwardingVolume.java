package io.mirach.gateway;

import io.mirach.client.Turns;
import io.mirach.client.VolumeIo;
import io.mirach.model.Reservations;
import io.mirach.protocol.cluster.ReservationChange;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;

/** Passes on what a subclass leaves as it is. */
abstract class ForwardingVolume implements VolumeIo {
    protected final VolumeIo volume;

    ForwardingVolume(VolumeIo volume) {
        this.volume = volume;
    }

    @Override
    public void tell(Waits waits) {
        volume.tell(waits);
    }

    @Override
    public Turns readTurns() {
        return volume.readTurns();
    }

    @Override
    public Turns writeTurns() {
        return volume.writeTurns();
    }

    @Override
    public String name() {
        return volume.name();
    }

    @Override
    public long sizeBytes() {
        return volume.sizeBytes();
    }

    @Override
    public boolean readOnly() {
        return volume.readOnly();
    }

    @Override
    public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
        return volume.read(offsetBytes, lengthBytes);
    }

    @Override
    public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
        return volume.write(offsetBytes, data);
    }

    @Override
    public CompletableFuture<Void> writeZeroes(
            long offsetBytes, long lengthBytes, boolean keepAllocated) {
        return volume.writeZeroes(offsetBytes, lengthBytes, keepAllocated);
    }

    @Override
    public CompletableFuture<Void> discard(long offsetBytes, long lengthBytes) {
        return volume.discard(offsetBytes, lengthBytes);
    }

    @Override
    public CompletableFuture<Void> flush() {
        return volume.flush();
    }

    @Override
    public CompletableFuture<Allocation> allocation(
            long offsetBytes, long lengthBytes, int maxRuns) {
        return volume.allocation(offsetBytes, lengthBytes, maxRuns);
    }

    @Override
    public CompletableFuture<Changes> changes(
            long snapshotId, long offsetBytes, long lengthBytes, int maxRuns) {
        return volume.changes(snapshotId, offsetBytes, lengthBytes, maxRuns);
    }

    @Override
    public CompletableFuture<Changes> ownBlocks(long offsetBytes, long lengthBytes, int maxRuns) {
        return volume.ownBlocks(offsetBytes, lengthBytes, maxRuns);
    }

    @Override
    public CompletableFuture<Reservations> reservations() {
        return volume.reservations();
    }

    @Override
    public CompletableFuture<Void> reserve(ReservationChange change) {
        return volume.reserve(change);
    }

    @Override
    public CompletableFuture<Void> closed() {
        return volume.closed();
    }
}
