// delay DEVICE MICROSECONDS: returns each packet of a TUN device to it after that time, in order.
// Rejected: netem, which the kernels of many virtual machines lack.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { PACKETS = 4096, PACKET_BYTES = 65536, SECOND = 1000000000 };

static struct packet {
    long long due;
    ssize_t length;
    char data[PACKET_BYTES];
} line[PACKETS];

static long long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (long long)time.tv_sec * SECOND + time.tv_nsec;
}

int main(int argc, char **argv) {
    if (argc != 3) errx(2, "usage: delay DEVICE MICROSECONDS");
    long long delay = atoll(argv[2]) * 1000;
    struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    strncpy(device.ifr_name, argv[1], IFNAMSIZ - 1);
    int tun = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    if (tun < 0 || ioctl(tun, TUNSETIFF, &device)) err(1, "%s", argv[1]);
    prctl(PR_SET_TIMERSLACK, 1);

    for (size_t first = 0, count = 0;;) {
        for (; count > 0 && line[first].due <= now(); first = (first + 1) % PACKETS, count--) {
            if (write(tun, line[first].data, line[first].length) < 0) err(1, "write");
        }
        if (count == 0) first = 0; // The same pages stay in use.
        long long left = count > 0 ? line[first].due - now() : SECOND;
        struct timespec wait = {left > 0 ? left / SECOND : 0, left > 0 ? left % SECOND : 0};
        ppoll(&(struct pollfd){.fd = tun, .events = count < PACKETS ? POLLIN : 0}, 1, &wait, NULL);
        for (; count < PACKETS; count++) {
            struct packet *next = &line[(first + count) % PACKETS];
            next->length = read(tun, next->data, PACKET_BYTES);
            if (next->length <= 0) break;
            next->due = now() + delay;
        }
    }
}
