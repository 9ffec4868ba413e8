// Guests that know every block of their volumes: a thread and a connection of libnbd for each.
//
//   guests SOCKET COUNT SEED PAUSE_MS
//
// They fill the volumes guest-0 to guest-COUNT, print "filled", and wait for the file "go". Then they write, zero and
// read at random until the file "stop" appears, and at last read everything. Any error or wrong byte gives exit code 1.
// The first is quiet: it has one request of 4 KiB under way, ten times a second.
// They print each long wait with its time of day in UTC, and each volume's longest between "go" and "stop".
// A wait begins at submission.
#include <err.h>
#include <libnbd.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { BLOCK = 4096, WORDS = BLOCK / 8, MIB_BLOCKS = 256, MAX_DEPTH = 128, LONG_S = 3, QUIET_PAUSE_MS = 100 };
enum kind { READ, WRITE, ZERO };

struct request {
    enum kind kind;
    uint64_t first, blocks, *words;
    int64_t cookie;
    struct guest *guest;
    double sent_s;
};

struct guest {
    pthread_t thread;
    char volume[32];
    struct nbd_handle *nbd;
    uint64_t random, blocks;
    uint64_t *stamps; // For each block, what its bytes follow from. Each write has new ones; 0 stands for zeroes.
    struct request batch[MAX_DEPTH];
    int depth, sent;
    bool quiet;
    double longest_s;
};

static int pause_ms; // After each batch of random requests.
static pthread_barrier_t filled;
static atomic_ullong done_blocks[ZERO + 1];

// SplitMix64.
static uint64_t draw(struct guest *guest) {
    uint64_t z = guest->random += 0x9e3779b97f4a7c15;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return z ^ z >> 31;
}

static void *allocate(size_t count, size_t size) {
    void *memory = calloc(count, size);
    if (!memory) err(2, "calloc");
    return memory;
}

static int64_t checked(const struct guest *guest, int64_t result) {
    if (result < 0) errx(1, "%s: %s", guest->volume, nbd_get_error());
    return result;
}

static void expand(uint64_t stamp, uint64_t *words) {
    for (int i = 0; i < WORDS; i++) words[i] = stamp * (i + 1);
}

static double now_s(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

// Replies come in any order. Returning 0 leaves the result to nbd_aio_command_completed.
static int answered(void *argument, int *error) {
    (void)error;
    struct request *request = argument;
    double wait_s = now_s() - request->sent_s;
    if (wait_s > request->guest->longest_s) request->guest->longest_s = wait_s;
    if (wait_s >= LONG_S) {
        char clock[9];
        strftime(clock, sizeof clock, "%T", gmtime_r(&(time_t){time(NULL)}, &(struct tm){0}));
        printf("%s %s waited %.1f s to %s %ju blocks from %ju\n", clock, request->guest->volume, wait_s,
               request->kind == READ ? "read" : "change", (uintmax_t)request->blocks, (uintmax_t)request->first);
        fflush(stdout);
    }
    return 0;
}

// Skips a request that overlaps another of its batch, since the server may run them in any order.
static void submit(struct guest *guest, enum kind kind, uint64_t first, uint64_t blocks) {
    for (struct request *other = guest->batch; other < guest->batch + guest->sent; other++) {
        if (first < other->first + other->blocks && other->first < first + blocks) return;
    }
    uint64_t *words = allocate(blocks, BLOCK), offset = first * BLOCK, length = blocks * BLOCK;
    for (uint64_t i = 0; kind != READ && i < blocks; i++) {
        guest->stamps[first + i] = kind == WRITE ? draw(guest) : 0;
        expand(guest->stamps[first + i], words + i * WORDS);
    }
    struct request *request = &guest->batch[guest->sent++];
    *request = (struct request){kind, first, blocks, words, 0, guest, now_s()};
    nbd_completion_callback done = {.callback = answered, .user_data = request};
    request->cookie = checked(guest, kind == READ    ? nbd_aio_pread(guest->nbd, words, length, offset, done, 0)
                                     : kind == WRITE ? nbd_aio_pwrite(guest->nbd, words, length, offset, done, 0)
                                                     : nbd_aio_zero(guest->nbd, length, offset, done, 0));
}

static void complete_batch(struct guest *guest) {
    for (struct request *request = guest->batch; request < guest->batch + guest->sent; request++) {
        while (!checked(guest, nbd_aio_command_completed(guest->nbd, request->cookie))) {
            if (!checked(guest, nbd_poll(guest->nbd, 180000))) errx(1, "%s: no reply for 3 minutes", guest->volume);
        }
        for (uint64_t i = 0; request->kind == READ && i < request->blocks; i++) {
            uint64_t expected[WORDS];
            expand(guest->stamps[request->first + i], expected);
            if (memcmp(expected, request->words + i * WORDS, BLOCK)) {
                errx(1, "%s: block %ju is not what was written last", guest->volume, (uintmax_t)(request->first + i));
            }
        }
        done_blocks[request->kind] += request->blocks;
        free(request->words);
    }
    guest->sent = 0;
}

static void whole_volume(struct guest *guest, enum kind kind) {
    for (uint64_t first = 0; first < guest->blocks; first += MIB_BLOCKS) {
        submit(guest, kind, first, MIB_BLOCKS);
        complete_batch(guest);
    }
}

static void *work(void *argument) {
    struct guest *guest = argument;
    whole_volume(guest, WRITE);
    pthread_barrier_wait(&filled);
    while (access("go", F_OK)) sleep(1);
    guest->longest_s = 0;
    while (access("stop", F_OK)) {
        for (int i = 0; i < guest->depth; i++) {
            uint64_t size = draw(guest) % 100, kind = draw(guest) % 100;
            uint64_t blocks = guest->quiet || size < 70 ? 1 : size < 98 ? 16 : MIB_BLOCKS;
            submit(guest, kind < 60 ? WRITE : kind < 99 ? READ : ZERO, draw(guest) % (guest->blocks - blocks + 1), blocks);
        }
        complete_batch(guest);
        usleep((guest->quiet ? QUIET_PAUSE_MS : pause_ms) * 1000);
    }
    printf("waited %s %.1f\n", guest->volume, guest->longest_s);
    whole_volume(guest, READ);
    checked(guest, nbd_shutdown(guest->nbd, 0));
    return NULL;
}

int main(int argc, char **argv) {
    int count = argc == 5 ? atoi(argv[2]) : 0;
    if (count < 1) errx(2, "usage: guests SOCKET COUNT SEED PAUSE_MS");
    pause_ms = atoi(argv[4]);
    struct guest *guests = allocate(count + 1, sizeof *guests);
    pthread_barrier_init(&filled, NULL, count + 2);
    for (int n = 0; n <= count; n++) {
        struct guest *guest = &guests[n];
        snprintf(guest->volume, sizeof guest->volume, "guest-%d", n);
        guest->random = strtoull(argv[3], NULL, 10) << 32 | n;
        guest->quiet = n == 0;
        guest->depth = guest->quiet ? 1 : n % 7 == 0 ? MAX_DEPTH : n % 7 * 2 - 1;
        guest->nbd = nbd_create();
        if (!guest->nbd) errx(2, "%s", nbd_get_error());
        checked(guest, nbd_set_export_name(guest->nbd, guest->volume));
        checked(guest, nbd_connect_unix(guest->nbd, argv[1]));
        guest->blocks = checked(guest, nbd_get_size(guest->nbd)) / BLOCK;
        guest->stamps = allocate(guest->blocks, sizeof *guest->stamps);
        if (pthread_create(&guest->thread, NULL, work, guest)) errx(2, "no thread for %s", guest->volume);
    }
    pthread_barrier_wait(&filled);
    puts("filled");
    fflush(stdout);
    for (int n = 0; n <= count; n++) pthread_join(guests[n].thread, NULL);
    printf("%llu MiB written, %llu zeroed, %llu read and verified\n",
           done_blocks[WRITE] / MIB_BLOCKS, done_blocks[ZERO] / MIB_BLOCKS, done_blocks[READ] / MIB_BLOCKS);
    return 0;
}
