/*
 * Preloaded into the Chromium of the console's tests. Chromium aborts its requests, even those to loopback, whenever an
 * interface of the machine comes or goes, and chaos tests make interfaces meanwhile. It has no option against that.
 * Without a routing socket it takes the network for steady.
 */
#include <errno.h>
#include <linux/netlink.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int socket(int domain, int type, int protocol) {
    if (domain == AF_NETLINK && protocol == NETLINK_ROUTE) {
        errno = EAFNOSUPPORT;
        return -1;
    }
    return syscall(SYS_socket, domain, type, protocol);
}
