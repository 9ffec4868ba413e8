package io.mirach.server.admin.watch;

import io.mirach.admin.StatusView.Health;
import io.mirach.model.Volume;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Which volumes a search is for, and in which order. Immutable. */
public final class VolumeQuery {
    /** All but NAME begin with the largest or newest. */
    enum Order {
        NAME,
        SIZE,
        USE,
        LOAD,
        CREATED
    }

    private final Words words;
    private final Optional<String> project;
    // Each is a key, or a key and a value.
    private final List<String> tags;
    private final Optional<Health> health;
    private final Order order;
    private final boolean reverse;
    private final long skip;
    private final int count;

    public VolumeQuery(Query query) {
        words = Words.of(query.text(Parameter.Q).orElse(""));
        project = query.filled(Parameter.PROJECT).findFirst();
        tags = query.filled(Parameter.TAG).distinct().toList();
        health = query.choice(Parameter.HEALTH, Health.class);
        order = query.choice(Parameter.SORT, Order.class).orElse(Order.NAME);
        reverse = query.isSet(Parameter.REVERSE);
        skip = query.filledNumber(Parameter.SKIP).orElse(0L);
        count = query.count();
    }

    Order order() {
        return order;
    }

    /** Whether it asks for all volumes by name, as the console does first. */
    boolean isPlainList() {
        return order == Order.NAME
                && !reverse
                && words.all().isEmpty()
                && project.isEmpty()
                && tags.isEmpty()
                && health.isEmpty();
    }

    /** Of a plain list, only those up to the end of its page. */
    List<Volume> matching(Stream<Volume> byName, Function<Volume, Health> healthOf) {
        return isPlainList()
                ? byName.limit(Math.min(skip, Integer.MAX_VALUE) + count).toList()
                : byName.filter(volume -> matches(volume, healthOf)).toList();
    }

    private boolean matches(Volume volume, Function<Volume, Health> healthOf) {
        return tags.stream().allMatch(volume.lifecycle().labels()::has)
                && project.map(volume.project()::equals).orElse(true)
                && words.areIn(() -> text(volume))
                && (health.isEmpty() || health.get() == healthOf.apply(volume));
    }

    private static String text(Volume volume) {
        StringBuilder text = new StringBuilder(volume.name()).append(' ').append(volume.project());
        volume.lifecycle()
                .labels()
                .tags()
                .forEach((key, value) -> text.append(' ').append(key).append('=').append(value));
        return text.toString();
    }

    /** Volumes of equal rank stay in the order of their names. */
    List<Volume> page(
            List<Volume> byName, ToDoubleFunction<Volume> use, ToDoubleFunction<Volume> load) {
        record Ranked(Volume volume, double rank) {}
        ToDoubleFunction<Volume> rank =
                switch (order) {
                    case NAME -> volume -> 0;
                    case SIZE -> Volume::sizeBytes;
                    case USE -> use;
                    case LOAD -> load;
                    case CREATED -> Volume::createdAtMs;
                };
        List<Ranked> sorted = new ArrayList<>();
        byName.forEach(volume -> sorted.add(new Ranked(volume, rank.applyAsDouble(volume))));
        sorted.sort(Comparator.comparingDouble(Ranked::rank).reversed());
        if (reverse) {
            Collections.reverse(sorted);
        }
        return sorted.stream().skip(skip).limit(count).map(Ranked::volume).toList();
    }
}
