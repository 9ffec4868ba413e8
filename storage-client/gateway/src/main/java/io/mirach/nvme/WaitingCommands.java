package io.mirach.nvme;

import io.mirach.serving.MemoryBudget;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The commands of an I/O queue that wait for memory, normally in the order of their arrival.
 *
 * <p>Data inside a command arrives before it has memory. The socket is not read while such a
 * command waits, but asking for a large write's data forces the target to read all commands ahead
 * of that data. So while the gateway holds too much unreserved data, large writes let the others
 * pass.
 */
// Confined to its connection's event loop.
final class WaitingCommands {
    /** A steady stream of small writes must not starve a large one. */
    static final int MAX_PASSES = 4 * Connecting.MAX_QUEUE_ENTRIES;

    private final MemoryBudget budget;
    private final ArrayDeque<Command> commands = new ArrayDeque<>();
    private @Nullable Command chosen;
    private long dataBytes;
    private int passes;

    WaitingCommands(MemoryBudget budget) {
        this.budget = budget;
    }

    void add(Command command) {
        commands.add(command);
        count(command, 1);
    }

    /**
     * The command to get memory next, which stays the same until it is {@link #admitted}. Null if
     * there is none, or if the socket is to be read first.
     *
     * @param socketIsDrained whether the socket has been read, and brought no data that waits
     */
    @Nullable Command next(boolean socketIsDrained) {
        if (chosen != null || commands.isEmpty()) {
            return chosen;
        }
        if (!BlockCommands.lacksData(commands.element())) {
            chosen = commands.remove();
        } else if (socketIsDrained || passes >= MAX_PASSES || !budget.hasTooMuchUnreserved()) {
            passes = 0;
            chosen = commands.remove();
        } else {
            chosen = takePassing();
        }
        return chosen;
    }

    private @Nullable Command takePassing() {
        for (Iterator<Command> all = commands.iterator(); all.hasNext(); ) {
            Command command = all.next();
            if (!BlockCommands.lacksData(command)) {
                all.remove();
                passes++;
                return command;
            }
        }
        return null;
    }

    void admitted(Command command) {
        chosen = null;
        count(command, -1);
    }

    private void count(Command command, int sign) {
        if (command.hasData()) {
            dataBytes += sign * command.lengthBytes;
            budget.addUnreserved(sign * command.lengthBytes);
        }
    }

    boolean isEmpty() {
        return chosen == null && commands.isEmpty();
    }

    boolean holdsData() {
        return dataBytes > 0;
    }

    void drain(Consumer<Command> drop) {
        for (Command command = next(true); command != null; command = next(true)) {
            admitted(command);
            drop.accept(command);
        }
    }
}
