package io.mirach.nbd;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What a client asks for when it lists or selects metadata contexts. Costs by how much is asked
 * plus how much there is, never by their product.
 */
final class ContextQueries {
    private final Set<String> queries;

    ContextQueries(List<String> queries) {
        this.queries = new HashSet<>(queries);
    }

    /** Those that are selected, each once: only by their names, wildcards select nothing. */
    List<MetaContext> selected(ExportDescription export) {
        return MetaContext.of(export).stream()
                .filter(context -> queries.contains(context.name()))
                .toList();
    }

    /** Those that are listed: by name, by a part that ends with a colon, or all. */
    List<MetaContext> listed(ExportDescription export) {
        return MetaContext.of(export).stream()
                .filter(context -> queries.isEmpty() || lists(context.name()))
                .toList();
    }

    private boolean lists(String name) {
        for (int colon = name.indexOf(':'); colon >= 0; colon = name.indexOf(':', colon + 1)) {
            if (queries.contains(name.substring(0, colon + 1))) {
                return true;
            }
        }
        return queries.contains(name);
    }

    /** Whether the client wants to compare with something. */
    boolean concernBitmaps() {
        return queries.isEmpty() || queries.stream().anyMatch(ContextQueries::concernsBitmaps);
    }

    private static boolean concernsBitmaps(String query) {
        return query.startsWith(MetaContext.Dirty.PREFIX)
                || (query.endsWith(":") && MetaContext.Dirty.PREFIX.startsWith(query));
    }

    /** Whether the client wants to compare with a snapshot that the description has not. */
    boolean lackIn(ExportDescription export) {
        Set<String> names = new HashSet<>();
        export.bitmaps().forEach(bitmap -> names.add(MetaContext.Dirty.PREFIX + bitmap.name()));
        return queries.stream()
                .anyMatch(
                        query ->
                                query.startsWith(MetaContext.Dirty.PREFIX)
                                        && !query.equals(MetaContext.Dirty.PREFIX)
                                        && !names.contains(query));
    }
}
