package io.mirach.server.metadata.backup;

import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import java.util.Map;
import java.util.TreeMap;

/** A standby's volume opens with its source's tags, and with the changes that were made here. */
final class StandbyTags {
    private StandbyTags() {}

    private static Map<String, String> ofSource(Follower.Member member) {
        return member.content().backup().volume().labels().tags();
    }

    /** The tags on which the volume and its source agree. */
    static Map<String, String> shared(Volume volume, Follower.Member member) {
        Map<String, String> shared = new TreeMap<>(volume.lifecycle().labels().tags());
        shared.entrySet().retainAll(ofSource(member).entrySet());
        return shared;
    }

    static Map<String, String> atOpening(Volume volume, Follower.Member member) {
        return member.inherited()
                .map(inherited -> merged(volume, member, inherited))
                .orElse(ofSource(member));
    }

    private static Map<String, String> merged(
            Volume volume, Follower.Member member, Map<String, String> inherited) {
        Map<String, String> present = volume.lifecycle().labels().tags();
        Map<String, String> tags = new TreeMap<>(present);
        tags.entrySet().removeAll(inherited.entrySet());
        // In order, so that all replicas leave out the same if there are too many.
        new TreeMap<>(ofSource(member))
                .forEach(
                        (key, value) -> {
                            boolean untagged =
                                    inherited.containsKey(key) && !present.containsKey(key);
                            if (!untagged && tags.size() < VolumeLabels.MAX_TAGS) {
                                tags.putIfAbsent(key, value);
                            }
                        });
        return tags;
    }
}
