package io.mirach.cli.backup;

import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * {@code [STORE/]VOLUME}, as users name backups.
 *
 * @param store its name or address
 * @param name of a volume, or a chain's id
 */
record BackupSource(Optional<String> store, String name) {
    static final String LABEL = "[STORE/]VOLUME";
    static final String HELP = "A volume's name, or a chain's id.";

    static BackupSource parse(String text) {
        int slash = text.lastIndexOf('/');
        return new BackupSource(
                slash < 0 ? Optional.empty() : Optional.of(text.substring(0, slash)),
                Arguments.name(text.substring(slash + 1)));
    }

    BackupSource from(Optional<String> other) {
        Arguments.require(
                store.isEmpty() || other.isEmpty(),
                "the store is named twice",
                "name the volume alone: " + name);
        return new BackupSource(store.or(() -> other), name);
    }

    boolean means(ChainView chain) {
        return store.map(chain.store()::equals).orElse(true)
                && (chain.volume().equals(name) || chain.id().toString().equals(name));
    }

    boolean means(StoredChainView chain) {
        return chain.id().toString().equals(name)
                || chain.volumeName().filter(name::equals).isPresent();
    }

    static boolean hasSchedule(ChainView chain) {
        return chain.state() == ChainView.State.SCHEDULED
                || chain.state() == ChainView.State.DEMOTED;
    }

    /** This cluster's chains, the oldest first; at least one. */
    List<ChainView> chains(BackupClient client) {
        List<ChainView> chains =
                client.chains().stream()
                        .filter(this::means)
                        .sorted(Comparator.comparingLong(ChainView::begunAtMs))
                        .toList();
        if (chains.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_BACKUP, "this cluster has made no backups of " + this)
                    .withRemedy("mirach backup ls; for those of other clusters add --from STORE");
        }
        return chains;
    }

    /** At least one. */
    List<ChainView> scheduled(List<ChainView> all) {
        List<ChainView> chains =
                all.stream().filter(this::means).filter(BackupSource::hasSchedule).toList();
        if (chains.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_BACKUP, this + " has no schedule of backups")
                    .withRemedy("see 'mirach backup ls' and 'mirach backup schedule --help'");
        }
        return chains;
    }

    /** The scheduled chains. Without any, the ended ones: the cluster may miss their schedule. */
    List<ChainView> toTurnOff(List<ChainView> all) {
        List<ChainView> own = all.stream().filter(this::means).toList();
        return own.isEmpty() || own.stream().anyMatch(BackupSource::hasSchedule)
                ? scheduled(all)
                : own;
    }

    /** The only chain, or the only preferred one. */
    ChainView one(BackupClient client, Predicate<ChainView> preferred) {
        List<ChainView> all = chains(client);
        List<ChainView> meant =
                all.stream().anyMatch(preferred) ? all.stream().filter(preferred).toList() : all;
        if (meant.size() > 1) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            this
                                    + " has several chains: "
                                    + meant.stream()
                                            .map(chain -> chain.store() + "/" + chain.id())
                                            .collect(Collectors.joining(", ")))
                    .withRemedy("name one of them; see 'mirach backup ls " + name + "'");
        }
        return meant.get(0);
    }

    static String of(ChainView chain) {
        return chain.store() + "/" + chain.volume();
    }

    @Override
    public String toString() {
        return store.map(its -> its + "/").orElse("") + name;
    }
}
