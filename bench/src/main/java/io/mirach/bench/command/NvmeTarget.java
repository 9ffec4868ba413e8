package io.mirach.bench.command;

import io.mirach.bench.nvme.NvmeHost;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A namespace of an NVMe/TCP target. */
record NvmeTarget(NvmeHost host) implements LoadTarget {
    @Override
    public String path() {
        return "nvme";
    }

    @Override
    public long sizeBytes() {
        return host.sizeBytes();
    }

    @Override
    public boolean readOnly() {
        return host.readOnly();
    }

    @Override
    public EventLoop loop() {
        return host.loop();
    }

    @Override
    public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
        return host.read(offsetBytes, lengthBytes);
    }

    @Override
    public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
        return host.write(offsetBytes, data);
    }

    @Override
    public Optional<Boolean> holdsData() {
        return Optional.empty();
    }

    @Override
    public void close() {
        host.close();
    }
}
