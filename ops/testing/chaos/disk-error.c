/*
 * Preloaded into a node, makes its disk fail. The file that DISK_ERROR_ORDER names says how, in one
 * line, for as long as it exists. The first word is one of these; the rest of the line is a folder:
 *   some of r (read), w (write) and s (sync)   these calls fail with EIO on every file in the folder
 *   d and a number                             syncs there take so many milliseconds longer
 *   D and a number                             writes and syncs there take so many milliseconds longer
 *   h                                          reads there hang
 * Or the line is "b DEVICE INODE OFFSET", a bad sector: reads of these 512 bytes of the file fail with EIO,
 * under whatever name. Each such read is noted in a file beside the order, with .hit behind its name.
 * Whoever writes the sector as a whole heals it.
 * Asynchronous requests fail alternately at their completion, as on a real disk, and at their submission.
 *
 *   cc -shared -fPIC -O1 -o disk-error.so disk-error.c -ldl
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define SECTOR 512
#define HERE (-1)
/* In aio_data, which the kernel returns with the result. Mirach keeps small numbers there. */
#define DOOMED (1ULL << 63)

/* Straight to the kernel: this must not meet the wrappers of reads and writes. */
static int order(char *text, size_t size) {
    const char *file = getenv("DISK_ERROR_ORDER");
    if (file == NULL) {
        return 0;
    }
    int fd = (int)syscall(SYS_openat, AT_FDCWD, file, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    ssize_t length = syscall(SYS_read, fd, text, size - 1);
    syscall(SYS_close, fd);
    if (length <= 0) {
        return 0;
    }
    text[length] = '\0';
    text[strcspn(text, "\n")] = '\0';
    return 1;
}

static __thread int is_slowed;

static void slow_down(long milliseconds) {
    if (is_slowed) {
        return;
    }
    struct timespec time = {milliseconds / 1000, milliseconds % 1000 * 1000000};
    nanosleep(&time, NULL);
}

static void note_hit(void) {
    char hit[PATH_MAX];
    snprintf(hit, sizeof hit, "%s.hit", getenv("DISK_ERROR_ORDER"));
    int fd = (int)syscall(SYS_openat, AT_FDCWD, hit, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd >= 0) {
        syscall(SYS_write, fd, "\n", 1);
        syscall(SYS_close, fd);
    }
}

static int meets_bad_sector(const char *text, int fd, char operation, off64_t at, size_t n) {
    unsigned long long device, inode;
    long long bad;
    struct stat st;
    if (operation == 's' || sscanf(text, "b %llu %llu %lld", &device, &inode, &bad) != 3
            || fstat(fd, &st) != 0 || st.st_dev != device || st.st_ino != inode) {
        return 0;
    }
    off64_t from = at == HERE ? lseek64(fd, 0, SEEK_CUR) : at;
    if (operation == 'w' && from <= bad && from + (off64_t)n >= bad + SECTOR) {
        unlink(getenv("DISK_ERROR_ORDER"));
    }
    int hit = operation == 'r' && from < bad + SECTOR && from + (off64_t)n > bad;
    if (hit) {
        note_hit();
    }
    return hit;
}

static int meets_folder(char *text, int fd, char operation) {
    char link[64], path[PATH_MAX];
    char *folder = strchr(text, ' ');
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (folder == NULL || length <= 0) {
        return 0;
    }
    *folder++ = '\0';
    path[length] = '\0';
    size_t n = strlen(folder);
    if (strncmp(path, folder, n) != 0 || (path[n] != '/' && path[n] != '\0')) {
        return 0;
    }
    if ((text[0] == 'd' && operation == 's') || (text[0] == 'D' && operation != 'r')) {
        slow_down(atol(text + 1));
    }
    return strchr(text, operation) != NULL;
}

static int hangs(int fd) {
    char text[PATH_MAX + 8];
    return order(text, sizeof text) && text[0] == 'h' && meets_folder(text, fd, 'h');
}

static void await_answer(int fd) {
    while (hangs(fd)) {
        nanosleep(&(struct timespec){0, 100000000}, NULL);
    }
}

static int fails(int fd, char operation, off64_t at, size_t n) {
    int before = errno;
    char text[PATH_MAX + 8];
    int hit = 0;
    if (order(text, sizeof text)) {
        if (text[0] == 'h' && operation == 'r') {
            await_answer(fd);
        }
        hit = text[0] == 'b' ? meets_bad_sector(text, fd, operation, at, n)
                             : meets_folder(text, fd, operation);
    }
    errno = hit ? EIO : before;
    return hit;
}

static size_t total(const struct iovec *parts, int n) {
    size_t bytes = 0;
    for (int i = 0; i < n; i++) {
        bytes += parts[i].iov_len;
    }
    return bytes;
}

#define WRAP(operation, type, name, parameters, arguments, at, size) \
    type name parameters { \
        static type (*real) parameters; \
        if (real == NULL) { \
            real = (type (*) parameters)dlsym(RTLD_NEXT, #name); \
        } \
        return fails(fd, operation, at, size) ? -1 : real arguments; \
    }

WRAP('r', ssize_t, read, (int fd, void *to, size_t n), (fd, to, n), HERE, n)
WRAP('r', ssize_t, pread, (int fd, void *to, size_t n, off_t at), (fd, to, n, at), at, n)
WRAP('r', ssize_t, pread64, (int fd, void *to, size_t n, off64_t at), (fd, to, n, at), at, n)
WRAP('r', ssize_t, readv, (int fd, const struct iovec *to, int n), (fd, to, n), HERE, total(to, n))
WRAP('w', ssize_t, write, (int fd, const void *from, size_t n), (fd, from, n), HERE, n)
WRAP('w', ssize_t, pwrite, (int fd, const void *from, size_t n, off_t at), (fd, from, n, at), at, n)
WRAP('w', ssize_t, pwrite64, (int fd, const void *from, size_t n, off64_t at), (fd, from, n, at), at, n)
WRAP('w', ssize_t, writev, (int fd, const struct iovec *from, int n), (fd, from, n), HERE, total(from, n))
WRAP('s', int, fsync, (int fd), (fd), HERE, 0)
WRAP('s', int, fdatasync, (int fd), (fd), HERE, 0)
WRAP('s', int, sync_file_range, (int fd, off64_t at, off64_t n, unsigned int how), (fd, at, n, how), at, n)

/*
 * Returns how many requests of a batch the kernel gets: those before the first that fails at submission. One
 * that fails at completion is marked, and moves no bytes. They run side by side, so only the first is slowed down.
 */
static long admit(struct iocb **requests, long count) {
    static atomic_uint failures;
    for (long i = 0; i < count; i++) {
        struct iocb *request = requests[i];
        int code = request->aio_lio_opcode;
        char operation = code == IOCB_CMD_PREAD ? 'r' : code == IOCB_CMD_PWRITE ? 'w' : 's';
        is_slowed = i > 0;
        int failing = fails((int)request->aio_fildes, operation, request->aio_offset, request->aio_nbytes);
        is_slowed = 0;
        if (failing && failures++ % 2 == 1) {
            return i;
        }
        if (failing) {
            request->aio_data |= DOOMED;
            request->aio_nbytes = 0;
        }
    }
    return count;
}

static void fail_doomed(struct io_event *events, long count) {
    for (long i = 0; i < count; i++) {
        if (events[i].data & DOOMED) {
            events[i].data &= ~DOOMED;
            events[i].res = -EIO;
        }
    }
}

struct held_read {
    long context;
    struct iocb request;
};

static void *submit_late(void *argument) {
    struct held_read *held = argument;
    struct iocb *request = &held->request;
    int fd = (int)request->aio_fildes;
    await_answer(fd);
    syscall(SYS_io_submit, held->context, 1L, &request);
    close(fd);
    free(held);
    return NULL;
}

/* The kernel takes a read for a disk that hangs at once. Returns how many of a batch's first ones wait here. */
static long hold(long context, struct iocb **requests, long count) {
    long i = 0;
    for (; i < count && requests[i]->aio_lio_opcode == IOCB_CMD_PREAD && hangs((int)requests[i]->aio_fildes); i++) {
        struct held_read *held = malloc(sizeof *held);
        pthread_t thread;
        *held = (struct held_read){context, *requests[i]};
        held->request.aio_fildes = dup((int)requests[i]->aio_fildes);
        pthread_create(&thread, NULL, submit_late, held);
        pthread_detach(thread);
    }
    return i;
}

long syscall(long number, ...) {
    static long (*real)(long, ...);
    if (real == NULL) {
        real = (long (*)(long, ...))dlsym(RTLD_NEXT, "syscall");
    }
    long a[6];
    va_list given;
    va_start(given, number);
    for (int i = 0; i < 6; i++) {
        a[i] = va_arg(given, long);
    }
    va_end(given);
    if (number == SYS_io_submit && a[1] > 0) {
        long held = hold(a[0], (struct iocb **)a[2], a[1]);
        if (held > 0) {
            return held;
        }
        a[1] = admit((struct iocb **)a[2], a[1]);
        if (a[1] == 0) {
            return -1;
        }
    }
    long result = real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
    if (number == SYS_io_getevents) {
        fail_doomed((struct io_event *)a[3], result);
    }
    return result;
}
