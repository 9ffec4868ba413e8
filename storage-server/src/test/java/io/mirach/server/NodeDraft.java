package io.mirach.server;

import io.mirach.client.transport.NodeAddress;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.NodeConfig.Replication;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.server.store.StoreConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** The parts of a node's configuration that tests change. */
public final class NodeDraft {
    public String name;
    public List<Path> dataDirs;
    public NodeAddress nativeAddress;
    public NodeAddress httpAddress;
    public NodeAddress raftAddress;
    public StoreConfig store;
    public Replication replication;
    public Duration attachmentTerm;
    public List<HttpEndpoint> endpoints;
    public SecurityConfig security;

    private NodeDraft() {}

    public static NodeConfig edited(NodeConfig config, Consumer<NodeDraft> change) {
        NodeDraft draft = new NodeDraft();
        draft.name = config.name();
        draft.dataDirs = config.dataDirs();
        draft.nativeAddress = config.nativeAddress();
        draft.httpAddress = config.httpAddress();
        draft.raftAddress = config.raftAddress();
        draft.store = config.store();
        draft.replication = config.replication();
        draft.attachmentTerm = config.attachmentTerm();
        draft.endpoints = config.endpoints();
        draft.security = config.security();
        change.accept(draft);
        return new NodeConfig(
                draft.name,
                draft.dataDirs,
                draft.nativeAddress,
                draft.httpAddress,
                draft.raftAddress,
                config.zone(),
                config.rack(),
                config.labels(),
                draft.store,
                config.chunks(),
                draft.replication,
                config.eventLoops(),
                draft.attachmentTerm,
                config.trashKeep(),
                draft.endpoints,
                draft.security,
                config.deviceClasses());
    }
}
