package io.mirach.admin.access;

import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Trust;
import java.util.List;

/**
 * What the holder of a code gets.
 *
 * @param trust as much of it as the holder may know
 * @param certificate a machine's, with its chain, in PEM; empty for a user
 * @param endpoints the HTTP addresses of the nodes
 */
public record JoinView(Grant grant, Trust trust, String certificate, List<String> endpoints) {
    public JoinView {
        endpoints = List.copyOf(endpoints);
    }
}
