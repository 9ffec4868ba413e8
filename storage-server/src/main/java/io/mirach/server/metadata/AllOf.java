package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.stream.Collectors;

/** Several changes as one: if any is refused, none takes effect. Reply: that of the last. */
public record AllOf(List<MetaCommand> changes) implements MetaCommand {
    @Override
    public int level() {
        return changes.stream().mapToInt(MetaCommand::level).reduce(0, Math::max);
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        MetaTransition done = MetaTransition.unchanged(state);
        for (MetaCommand change : changes) {
            done = MetaTransition.apply(done.next(), change);
            MetaReply reply = done.reply();
            if (reply.code() != ErrorCode.OK) {
                return MetaTransition.refuse(state, reply.code(), reply.detail(), reply.remedy());
            }
        }
        return done;
    }

    @Override
    public String described() {
        return changes.stream()
                .map(MetaCommand::described)
                .collect(Collectors.joining(",", "[", "]"));
    }
}
