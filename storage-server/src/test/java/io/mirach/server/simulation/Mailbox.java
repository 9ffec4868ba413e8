package io.mirach.server.simulation;

import io.mirach.model.alert.AlertTarget;
import io.mirach.server.alert.AlertMessage;
import io.mirach.server.alert.Courier;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Takes the alerts of all nodes, in place of a mail server. */
final class Mailbox implements Courier {
    private final World world;
    private final List<AlertMessage> messages = new ArrayList<>();
    boolean flaky;

    Mailbox(World world) {
        this.world = world;
    }

    Stream<AlertMessage> received(AlertMessage.Kind kind) {
        return messages.stream().filter(message -> message.kind() == kind);
    }

    @Override
    public Outcome send(AlertTarget target, AlertMessage message) {
        // Nobody retries a test.
        if (flaky && message.kind() != AlertMessage.Kind.TEST && world.chance(0.3)) {
            return Outcome.failed("the connection was refused");
        }
        world.trace("gets from " + message.node() + ": " + message.title());
        messages.add(message);
        // The sender may crash before it hears the answer.
        world.pause(world.random().nextLong(flaky ? 5 * World.SECOND : World.MS));
        return Outcome.DONE;
    }

    @Override
    public Outcome beat(AlertTarget target) {
        return Outcome.DONE;
    }
}
