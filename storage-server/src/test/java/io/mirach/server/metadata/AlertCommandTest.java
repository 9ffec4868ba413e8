package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.alert.AlertState;
import io.mirach.server.metadata.alert.Delivery;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AlertCommandTest {
    private static final UUID ID = new UUID(1, 1);
    private static final Delivery SENT = new Delivery(5, 1, 2, Map.of("WARN FULL FULL", 1L));

    private MetaState state = MetaFixtures.after(MetaFixtures.form());
    private final Map<String, byte[]> stored =
            new HashMap<>(MetaRecords.between(MetaState.EMPTY, state).puts());

    static AlertTarget webhook(String name, String path) {
        Optional<String> url = Optional.of("https://secret.test/" + path);
        return new AlertTarget(name, Optional.empty(), url, url, Optional.empty());
    }

    private static AlertCommand add(String name, String path, boolean replace) {
        return new AlertCommand.Add(webhook(name, path), replace);
    }

    /** Through the log's format, and into the store's. */
    private ErrorCode log(AlertCommand command) {
        assertThat(command.level()).isZero();
        assertThat(command.described() + command).doesNotContain("secret");
        ByteBuf entry = MetaCommandCodec.encodeNew(command);
        MetaTransition done = MetaTransition.apply(state, MetaCommandCodec.decode(entry));
        entry.release();
        assertThat(done.next().image()).isEqualTo(state.image());
        MetaRecords.Changes written = MetaRecords.between(state, done.next());
        stored.putAll(written.puts());
        written.deletes().forEach(stored::remove);
        state = done.next();
        MetaRecords.Loader loader = new MetaRecords.Loader();
        stored.forEach(loader::add);
        assertThat(loader.state()).isEqualTo(state);
        return done.reply().code();
    }

    @Test
    void lateCopiesChangeNothing() {
        List<AlertCommand> commands =
                List.of(
                        add("a", "1", false),
                        new AlertCommand.Test("a", ID),
                        new AlertCommand.Tested("a", ID, "node-1", "refused"),
                        new AlertCommand.Begun("a", 0, new AlertState.Message(ID, 5)),
                        new AlertCommand.Attempted("a", ID, Optional.empty(), "refused"),
                        new AlertCommand.Attempted("a", ID, Optional.of(SENT), ""));
        commands.forEach(command -> assertThat(log(command)).isEqualTo(ErrorCode.OK));
        MetaState once = state;
        assertThat(once.alerts().get("a").delivery()).isEqualTo(SENT);
        for (AlertCommand command : commands) {
            log(command);
            assertThat(state).isEqualTo(once);
        }
        assertThat(log(new AlertCommand.Remove("a"))).isEqualTo(ErrorCode.OK);
        assertThat(log(commands.get(2))).isEqualTo(ErrorCode.NO_SUCH_ALERT_TARGET);
        assertThat(state.alerts()).isEmpty();
    }

    @Test
    void aTargetIsReplacedOnlyOnRequestAndItsSuccessorGetsWhatIsOwed() {
        log(add("a", "1", false));
        log(new AlertCommand.Begun("a", 0, new AlertState.Message(ID, 5)));
        assertThat(log(add("a", "2", false))).isEqualTo(ErrorCode.CONFLICT);
        assertThat(log(add("a", "2", true))).isEqualTo(ErrorCode.OK);
        assertThat(state.alerts().get("a").target().webhookUrl()).get().asString().endsWith("/2");
        assertThat(state.alerts().get("a").sending()).contains(new AlertState.Message(ID, 5));
    }

    @Test
    void targetsAreBounded() {
        for (int i = 0; i < AlertCommand.MAX_TARGETS; i++) {
            assertThat(log(add("t" + i, "", false))).isEqualTo(ErrorCode.OK);
        }
        assertThat(log(add("more", "", true))).isEqualTo(ErrorCode.CONFLICT);
    }
}
