package io.mirach.load;

/** What one process did, over its own interval: they answer at different times. */
public record NodeLoad(String node, double seconds, MetricsPage page) {}
