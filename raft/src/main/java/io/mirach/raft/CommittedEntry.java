package io.mirach.raft;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The arguments of one {@link ReplicatedStateMachine#apply}. */
@NullMarked
public record CommittedEntry(
        LogPosition position, List<ByteBuf> commands, Supplier<Optional<EntryPlace>> place) {}
