// commits URI SECONDS: as a database does, sends eight random writes of 4 KiB, waits for them, and flushes.
// Prints the number of writes. fio cannot wait for a batch before it flushes.
#include <err.h>
#include <libnbd.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { WRITES = 8, BLOCK_BYTES = 4096 };

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static void check(long long result) {
    if (result < 0) errx(1, "%s", nbd_get_error());
}

int main(int argc, char **argv) {
    if (argc != 3) errx(2, "usage: commits URI SECONDS");
    struct nbd_handle *nbd = nbd_create();
    check(nbd_connect_uri(nbd, argv[1]));
    srandom(time(NULL));
    char data[BLOCK_BYTES];
    for (int i = 0; i < BLOCK_BYTES; i++) data[i] = random();

    long long blocks = nbd_get_size(nbd) / BLOCK_BYTES, writes = 0, cookies[WRITES];
    for (double end = now() + atof(argv[2]); now() < end; writes += WRITES) {
        for (int i = 0; i < WRITES; i++) {
            check(cookies[i] = nbd_aio_pwrite(nbd, data, BLOCK_BYTES, random() % blocks * BLOCK_BYTES, NBD_NULL_COMPLETION, 0));
        }
        while (nbd_aio_in_flight(nbd) > 0) check(nbd_poll(nbd, -1));
        for (int i = 0; i < WRITES; i++) check(nbd_aio_command_completed(nbd, cookies[i]));
        check(nbd_flush(nbd, 0));
    }
    printf("%lld\n", writes);
    nbd_shutdown(nbd, 0); // Some servers reset the connection.
}
