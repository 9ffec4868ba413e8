package io.mirach.raft.ratis.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The newest vote that left a replica, for itself or for another, in the copy of Ratis's file.
 * Ratis 3.3.0 writes its own file without a common lock: a candidate that is slow to write puts an
 * older vote over a newer one, and can change the vote of a term in memory. So only what is noted
 * here counts, after a restart too.
 */
public final class GivenVotes {
    private GivenVotes() {}

    /**
     * Notes a vote before anybody hears of it; durable when the call returns. Blocks; one caller at
     * a time for each replica.
     *
     * @param votedFor a peer's id
     * @return false if it must not be given: there was another in that term, or one in a later term
     */
    public static boolean note(Path current, long term, String votedFor) throws IOException {
        Path file = current.resolve(RaftMeta.FILE_NAME);
        Optional<RaftMeta> last = CheckedCopy.read(file).flatMap(RaftMeta::parse);
        if (last.filter(vote -> vote.excludes(term, votedFor)).isPresent()) {
            return false;
        }
        CheckedCopy.write(file, new RaftMeta(term, votedFor).content());
        return true;
    }
}
