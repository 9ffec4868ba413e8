package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * The value of each {@link VolumeOption}. Requests, views, commands and backups carry it whole. In
 * JSON each option is a field of the enclosing record. So are the {@link VolumeKey} of an encrypted
 * volume, a {@link Doubt} and a {@link RecoveredHead}. Immutable.
 */
@JsonDeserialize(using = OptionsReader.OfValues.class)
public final class VolumeOptions {
    public static final VolumeOptions DEFAULT =
            new VolumeOptions(Change.NONE, Optional.empty(), Optional.empty(), Optional.empty());

    // Holds no default value.
    private final Change set;

    private final Optional<VolumeKey> dataKey;

    private final Optional<Doubt> doubt;

    private final Optional<Long> recoveredHead;

    private VolumeOptions(
            Change set,
            Optional<VolumeKey> dataKey,
            Optional<Doubt> doubt,
            Optional<Long> recoveredHead) {
        this.set = set;
        this.dataKey = dataKey;
        this.doubt = doubt;
        this.recoveredHead = recoveredHead;
    }

    Optional<VolumeKey> dataKey() {
        return dataKey;
    }

    VolumeOptions withDataKey(Optional<VolumeKey> key) {
        return key.equals(dataKey) ? this : new VolumeOptions(set, key, doubt, recoveredHead);
    }

    Optional<Doubt> doubt() {
        return doubt;
    }

    VolumeOptions withDoubt(Optional<Doubt> next) {
        return next.equals(doubt) ? this : new VolumeOptions(set, dataKey, next, recoveredHead);
    }

    Optional<Long> recoveredHead() {
        return recoveredHead;
    }

    VolumeOptions withRecoveredHead(Optional<Long> next) {
        return next.equals(recoveredHead) ? this : new VolumeOptions(set, dataKey, doubt, next);
    }

    public <T> T get(VolumeOption<T> option) {
        return option.type().cast(set.values.getOrDefault(option.name(), option.byDefault()));
    }

    public <T> VolumeOptions with(VolumeOption<T> option, T value) {
        return with(Change.NONE.with(option, value));
    }

    public VolumeOptions with(Change change) {
        Map<String, Object> next = new HashMap<>(set.values);
        next.putAll(change.values);
        VolumeOption.ALL.forEach(option -> next.remove(option.name(), option.byDefault()));
        return next.isEmpty()
                ? DEFAULT.withDataKey(dataKey).withDoubt(doubt).withRecoveredHead(recoveredHead)
                : new VolumeOptions(new Change(next), dataKey, doubt, recoveredHead);
    }

    /** The level that a cluster needs to store these. */
    public int level() {
        return doubt.isPresent() || recoveredHead.isPresent()
                ? Math.max(ClusterLevel.SAFE_DEFAULTS, set.level())
                : set.level();
    }

    /** The change that turns the defaults into these. It has neither data key nor doubt. */
    public Change asChange() {
        return new Change(set.written(this::get));
    }

    @JsonAnyGetter
    private Map<String, Object> fields() {
        Map<String, Object> fields = set.written(this::get);
        dataKey.ifPresent(key -> fields.put(VolumeKey.FIELD, key));
        doubt.ifPresent(mark -> fields.put(Doubt.FIELD, mark));
        recoveredHead.ifPresent(head -> fields.put(RecoveredHead.FIELD, head));
        return fields;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof VolumeOptions options
                && set.equals(options.set)
                && dataKey.equals(options.dataKey)
                && doubt.equals(options.doubt)
                && recoveredHead.equals(options.recoveredHead);
    }

    @Override
    public int hashCode() {
        return Objects.hash(set, dataKey, doubt, recoveredHead);
    }

    @Override
    public String toString() {
        return fields().toString();
    }

    /** New values for some options; the others keep theirs. Immutable. */
    @JsonDeserialize(using = OptionsReader.OfChange.class)
    public static final class Change {
        public static final Change NONE = new Change(Map.of());

        private final Map<String, Object> values;

        private Change(Map<String, Object> values) {
            this.values = Map.copyOf(values);
        }

        public <T> Optional<T> find(VolumeOption<T> option) {
            return Optional.ofNullable(option.type().cast(values.get(option.name())));
        }

        public <T> Change with(VolumeOption<T> option, T value) {
            if (!VolumeOption.ALL.contains(option)) {
                throw new IllegalArgumentException("not a volume option: " + option.name());
            }
            option.check(value);
            Map<String, Object> next = new HashMap<>(values);
            next.put(option.name(), value);
            return new Change(next);
        }

        public <T> Change withIfPresent(VolumeOption<T> option, Optional<T> value) {
            return value.map(present -> with(option, present)).orElse(this);
        }

        public boolean changesNothing() {
            return values.isEmpty();
        }

        /** The level that a cluster needs to log this. */
        public int level() {
            return VolumeOption.ALL.stream()
                    .filter(option -> values.containsKey(option.name()))
                    .mapToInt(VolumeOption::level)
                    .reduce(0, Math::max);
        }

        @JsonAnyGetter
        private Map<String, Object> fields() {
            return written(option -> values.get(option.name()));
        }

        private Map<String, Object> written(Function<VolumeOption<?>, Object> value) {
            Map<String, Object> fields = new LinkedHashMap<>();
            for (VolumeOption<?> option : VolumeOption.ALL) {
                if (option.alwaysWritten() || values.containsKey(option.name())) {
                    fields.put(option.name(), value.apply(option));
                }
            }
            return fields;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Change change && values.equals(change.values);
        }

        @Override
        public int hashCode() {
            return values.hashCode();
        }

        @Override
        public String toString() {
            return fields().toString();
        }
    }
}
