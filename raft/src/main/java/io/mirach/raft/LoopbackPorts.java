package io.mirach.raft;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Free ports for nodes that all run on this machine: of a benchmark, a rehearsal of faults, a test.
 * None is given twice, nor to two processes, since a port stays free until its node starts. All lie
 * below those that the system gives to outgoing connections (from 32768 on, on Linux), so that a
 * node which is down finds its port free when it comes back.
 *
 * <p>Thread-safe.
 */
public final class LoopbackPorts {
    private static final int LOWEST = 20_000;
    private static final int BLOCK = 200;
    private static final int BLOCKS = 60;

    // A process claims a block by listening on its first port, until it ends.
    private static final List<ServerSocket> CLAIMS = new ArrayList<>();

    private static int next;
    private static int end;

    private LoopbackPorts() {}

    /**
     * Finds ports that nobody listens on now.
     *
     * @param count how many that follow each other; fewer than 200
     * @return the first of them
     * @throws IllegalStateException if there are no such ports
     */
    public static synchronized int findFree(int count) {
        if (count >= BLOCK) {
            throw new IllegalStateException("no " + count + " free ports that follow each other");
        }
        while (true) {
            if (next + count > end) {
                claimBlock();
            }
            int first = next;
            next += count;
            if (IntStream.range(first, next).allMatch(LoopbackPorts::isFree)) {
                return first;
            }
        }
    }

    private static void claimBlock() {
        // Not the lowest: nodes of a process that has ended may still use its ports.
        int begin = ThreadLocalRandom.current().nextInt(BLOCKS);
        for (int tried = 0; tried < BLOCKS; tried++) {
            int first = LOWEST + (begin + tried) % BLOCKS * BLOCK;
            if (claim(first)) {
                next = first + 1;
                end = first + BLOCK;
                return;
            }
        }
        throw new IllegalStateException("all ports from " + LOWEST + " on are given out");
    }

    private static boolean claim(int port) {
        try {
            return CLAIMS.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
