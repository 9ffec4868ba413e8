/*
 * Preloaded into a node, answers its look-ups of host names by the file that HOST_NAMES names, which is like
 * /etc/hosts; no name server is ever asked. While the file that HOST_NAMES_ORDER names exists, each
 * look-up of a name takes as many milliseconds as it says, and then fails if "fail" stands behind the number.
 *
 *   cc -shared -fPIC -O1 -o slow-names.so slow-names.c -ldl
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Returns whether the look-up fails. */
static int obey(void) {
    const char *name = getenv("HOST_NAMES_ORDER");
    FILE *order = name == NULL ? NULL : fopen(name, "re");
    char word[8] = "";
    long milliseconds = 0;
    if (order == NULL) {
        return 0;
    }
    int words = fscanf(order, "%ld %7s", &milliseconds, word);
    fclose(order);
    if (words >= 1) {
        struct timespec time = {milliseconds / 1000, milliseconds % 1000 * 1000000};
        nanosleep(&time, NULL);
    }
    return strcmp(word, "fail") == 0;
}

static int find(const char *name, char *address, size_t size) {
    const char *file = getenv("HOST_NAMES");
    FILE *hosts = file == NULL ? NULL : fopen(file, "re");
    char known[256], its[64];
    int found = 0;
    while (hosts != NULL && !found && fscanf(hosts, "%63s %255s", its, known) == 2) {
        found = strcasecmp(known, name) == 0;
    }
    if (hosts != NULL) {
        fclose(hosts);
    }
    if (found) {
        snprintf(address, size, "%s", its);
    }
    return found;
}

static int is_numeric(const char *host) {
    unsigned char bytes[sizeof(struct in6_addr)];
    return inet_pton(AF_INET, host, bytes) == 1 || inet_pton(AF_INET6, host, bytes) == 1;
}

int getaddrinfo(const char *node, const char *service, const struct addrinfo *hints, struct addrinfo **to) {
    static int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    struct addrinfo numeric = {0};
    char address[64];
    if (real == NULL) {
        real = (int (*)(const char *, const char *, const struct addrinfo *, struct addrinfo **))dlsym(
                RTLD_NEXT, "getaddrinfo");
    }
    if (node == NULL) {
        return real(node, service, hints, to);
    }
    if (hints != NULL) {
        numeric = *hints;
    }
    numeric.ai_flags |= AI_NUMERICHOST;
    if (is_numeric(node)) {
        return real(node, service, &numeric, to);
    }
    if (obey()) {
        return EAI_AGAIN;
    }
    return find(node, address, sizeof address) ? real(address, service, &numeric, to) : EAI_NONAME;
}

/* The name of an address is nobody's to tell. */
int getnameinfo(const struct sockaddr *from, socklen_t size, char *host, socklen_t host_size, char *service,
        socklen_t service_size, int flags) {
    static int (*real)(const struct sockaddr *, socklen_t, char *, socklen_t, char *, socklen_t, int);
    if (real == NULL) {
        real = (int (*)(const struct sockaddr *, socklen_t, char *, socklen_t, char *, socklen_t, int))dlsym(
                RTLD_NEXT, "getnameinfo");
    }
    return flags & NI_NAMEREQD
            ? EAI_NONAME
            : real(from, size, host, host_size, service, service_size, flags | NI_NUMERICHOST);
}
