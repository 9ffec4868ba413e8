/*
 * Marks a gateway as a process that the kernel's writeback depends on.
 *
 * A host that is short of memory writes dirty pages, and those of a mapped disk go through its gateway. So the gateway
 * must never wait for such writes when it allocates. PR_SET_IO_FLUSHER says so for one thread and those that it
 * starts. Preloaded (see bin/mirach), this runs before the JVM has a second thread, so the collector has it too.
 *
 * It needs CAP_SYS_RESOURCE. Without that nothing changes, and the gateway warns.
 */
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef PR_SET_IO_FLUSHER
#define PR_SET_IO_FLUSHER 57 /* Linux 5.6 */
#endif

__attribute__((constructor)) static void become_io_flusher(void) {
    prctl(PR_SET_IO_FLUSHER, 1UL, 0UL, 0UL, 0UL);

    /* The capability has done its work. It leaves the ambient set with these. */
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, sets) == 0) {
        struct __user_cap_data_struct *own = &sets[CAP_TO_INDEX(CAP_SYS_RESOURCE)];
        own->effective &= ~CAP_TO_MASK(CAP_SYS_RESOURCE);
        own->permitted &= ~CAP_TO_MASK(CAP_SYS_RESOURCE);
        own->inheritable &= ~CAP_TO_MASK(CAP_SYS_RESOURCE);
        syscall(SYS_capset, &header, sets);
    }
}
