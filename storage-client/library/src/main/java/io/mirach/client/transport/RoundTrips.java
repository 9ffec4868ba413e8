package io.mirach.client.transport;

/** Is told how long pings took to a node and back. Called on event loops: must not block. */
@FunctionalInterface
public interface RoundTrips {
    /**
     * @param node the name by which the node answered HELLO
     */
    void took(String node, long nanos);
}
