package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CreateOnceTest {
    private static CreateOnce create(String key, String volume) {
        return new CreateOnce(key, volume, 2, MetaFixtures.create(volume), Optional.empty());
    }

    @Test
    void onlyTheNewestReceiptsStayAndAllOfThemAreStored() {
        MetaState state = MetaState.EMPTY;
        Map<String, byte[]> stored = new HashMap<>();
        Set<UUID> dirs = LevelCommand.dataDirs(MetaFixtures.form().nodes());
        for (MetaCommand command :
                List.of(
                        MetaFixtures.form(),
                        new LevelCommand.Raising(1, dirs),
                        new LevelCommand.Raised(1, dirs),
                        create("z", "vm1"),
                        create("a/b", "vm2"),
                        create("refused", "vm2"),
                        create("c", "vm3"))) {
            MetaState next = MetaTransition.apply(state, command).next();
            MetaRecords.Changes changes = MetaRecords.between(state, next);
            changes.deletes().forEach(stored::remove);
            stored.putAll(changes.puts());
            state = next;
            MetaRecords.Loader loader = new MetaRecords.Loader();
            stored.forEach(loader::add);
            assertThat(loader.state()).isEqualTo(state);
            assertThat(stored.containsKey("level")).isEqualTo(state.level().required() > 0);
        }
        assertThat(state.receipts()).containsOnlyKeys("a/b", "c");
    }

    @Test
    void aCopyInTheLogChangesNothing() {
        MetaState state = MetaFixtures.after(MetaFixtures.form(), create("key", "vm1"));
        MetaTransition again = MetaTransition.apply(state, create("key", "vm1"));
        assertThat(again.next()).isEqualTo(state);
        assertThat(again.reply().orThrow().id()).isEqualTo(1);
        assertThat(MetaTransition.apply(state, create("key", "vm2")).reply().code())
                .isEqualTo(ErrorCode.CONFLICT);
    }
}
