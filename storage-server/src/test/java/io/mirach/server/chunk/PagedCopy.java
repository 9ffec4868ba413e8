package io.mirach.server.chunk;

import io.mirach.model.Block;
import java.util.Optional;
import java.util.Random;

/** Copies a replica's state to another one by the page, while the source goes on changing. */
final class PagedCopy {
    private final Random random;
    private final Replica source;
    private final Replica target;
    private Optional<CopyRound> round = Optional.empty();

    PagedCopy(Random random, Replica source, Replica target) {
        this.random = random;
        this.source = source;
        this.target = target;
    }

    /** Reads some pages; true if the state was whole then, and has been installed. */
    boolean readSome() {
        if (round.isEmpty()) {
            int pageBytes = Block.BYTES * (2 + random.nextInt(25));
            round = Optional.of(new CopyRound(source, target, true, pageBytes, Runnable::run));
        }
        CopyRound open = round.get();
        for (int pages = random.nextInt(8); pages >= 0 && !open.receiver.isDone(); pages--) {
            open.step(2);
        }
        if (!open.receiver.isDone()) {
            return false;
        }
        giveUp();
        boolean whole = target.machine.imported().isPresent();
        if (whole) {
            target.machine.install();
        }
        return whole;
    }

    /** Ends a copy that has begun, so that the target can follow the log. */
    void finish() {
        giveUp();
        if (target.machine.isMixed()) {
            CopyRound.untilInstalled(source, target);
        }
    }

    void giveUp() {
        round.ifPresent(CopyRound::close);
        round = Optional.empty();
    }
}
