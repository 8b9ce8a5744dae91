// A seccomp filter for what Landlock does not cover: file metadata, other processes and, on older kernels, Unix sockets,
// signals and truncation.
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "sandbox.h"

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__) && defined(__AARCH64EL__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#define ARCHITECTURE 0
#endif

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define VALUES(...) (const uint32_t[]){__VA_ARGS__}, COUNT(((const uint32_t[]){__VA_ARGS__}))

// Calls from this number on were added in Linux 5.1 or later, and the C library has a fallback for those that it uses.
// Denying all of them also covers io_uring, openat2, clone3, the x32 calls, and future ways to change file metadata.
enum { FIRST_RECENT_CALL = 424 };
enum { SOCKET_TYPE_MASK = 0xf };
static const uint32_t ALL_BITS = UINT32_MAX;

static const uint32_t denied_calls[] = {
    // File metadata. Landlock before version 3 also ignores truncate.
    SYS_fchmod, SYS_fchmodat, SYS_fchown, SYS_fchownat, SYS_utimensat, SYS_truncate, SYS_setxattr, SYS_lsetxattr,
    SYS_fsetxattr, SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr, SYS_getxattr, SYS_lgetxattr,
    SYS_inotify_add_watch, SYS_fanotify_init, SYS_open_by_handle_at,
#ifdef SYS_chmod
    SYS_chmod, SYS_chown, SYS_lchown, SYS_utime, SYS_utimes, SYS_futimesat,
#endif
    // Other processes, and objects that the user's processes share.
    SYS_ptrace, SYS_process_vm_readv, SYS_process_vm_writev, SYS_kcmp, SYS_setpriority, SYS_ioprio_set,
    SYS_migrate_pages, SYS_move_pages, SYS_keyctl, SYS_add_key, SYS_request_key, SYS_shmget, SYS_shmat, SYS_shmctl,
    SYS_msgget, SYS_msgsnd, SYS_msgrcv, SYS_msgctl, SYS_semget, SYS_semop, SYS_semtimedop, SYS_semctl, SYS_mq_open,
    SYS_mq_unlink,
    // Large kernel interfaces that no game server needs.
    SYS_unshare, SYS_setns, SYS_bpf, SYS_perf_event_open, SYS_userfaultfd, SYS_syslog};

typedef struct {
  struct sock_filter steps[512];
  unsigned short count;
} filter;

static void add(filter *program, uint16_t code, uint32_t value, size_t skip_if_true, size_t skip_if_false) {
  assert(program->count < COUNT(program->steps) && skip_if_true <= UINT8_MAX && skip_if_false <= UINT8_MAX);
  program->steps[program->count++] = (struct sock_filter){code, (uint8_t)skip_if_true, (uint8_t)skip_if_false, value};
}

static void load(filter *program, size_t offset) { add(program, BPF_LD | BPF_W | BPF_ABS, (uint32_t)offset, 0, 0); }

static void return_error(filter *program, int error) {
  add(program, BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (uint32_t)error, 0, 0);
}

typedef enum { IF_LISTED, UNLESS_LISTED } condition;

// Fails `call` depending on whether its masked argument is one of `values`. The kernel ignores the upper half of every
// argument that is checked here. Expects and leaves the call number in the accumulator.
static void deny(filter *program, uint32_t call, int error, size_t argument, uint32_t mask, condition when,
                 const uint32_t *values, size_t count) {
  add(program, BPF_JMP | BPF_JEQ | BPF_K, call, 0, count + 4);
  load(program, offsetof(struct seccomp_data, args) + argument * sizeof(uint64_t));
  add(program, BPF_ALU | BPF_AND | BPF_K, mask, 0, 0);
  for (size_t index = 0; index < count; index++) {
    const size_t rest = count - 1 - index;
    add(program, BPF_JMP | BPF_JEQ | BPF_K, values[index], when == IF_LISTED ? rest : rest + 1,
        when == IF_LISTED && rest == 0);
  }
  return_error(program, error);
  load(program, offsetof(struct seccomp_data, nr));
}

// Landlock checks neither O_TRUNC on a read-only open (before version 3) nor an open for neither reading nor writing.
static void restrict_open(filter *program, uint32_t call, size_t flags) {
  deny(program, call, EACCES, flags, O_ACCMODE | O_TRUNC, IF_LISTED,
       VALUES(O_RDONLY | O_TRUNC, O_ACCMODE, O_ACCMODE | O_TRUNC));
}

static void restrict_sockets(filter *program, bool allows_unix_sockets) {
  if (allows_unix_sockets) {
    deny(program, SYS_socket, EACCES, 0, ALL_BITS, UNLESS_LISTED, VALUES(AF_INET, AF_INET6, AF_UNIX));
  } else {
    deny(program, SYS_socket, EACCES, 0, ALL_BITS, UNLESS_LISTED, VALUES(AF_INET, AF_INET6));
  }
  // One end of a datagram pair can send to any path.
  deny(program, SYS_socketpair, EACCES, 1, SOCKET_TYPE_MASK, UNLESS_LISTED, VALUES(SOCK_STREAM));
}

static void restrict_processes(filter *program, int abi) {
  const uint32_t own = (uint32_t)getpid();
  const uint32_t on_self[] = {SYS_prlimit64, SYS_sched_setaffinity, SYS_sched_setscheduler, SYS_sched_setparam,
                              SYS_sched_setattr};
  for (size_t index = 0; index < COUNT(on_self); index++) {
    deny(program, on_self[index], EPERM, 0, ALL_BITS, UNLESS_LISTED, VALUES(0, own));
  }
  deny(program, SYS_prctl, EPERM, 0, ALL_BITS, IF_LISTED, VALUES(PR_SET_PDEATHSIG));
  deny(program, SYS_clone, EPERM, 0, CLONE_NEWUSER, IF_LISTED, VALUES(CLONE_NEWUSER));
  // A lease on a file of the tree would block the node when it reads that file.
  deny(program, SYS_fcntl, EPERM, 1, ALL_BITS, IF_LISTED, VALUES(F_SETLEASE));
  if (abi >= ABI_SIGNALS) return;
  const uint32_t signals[] = {SYS_kill, SYS_tkill, SYS_tgkill, SYS_rt_sigqueueinfo, SYS_rt_tgsigqueueinfo};
  for (size_t index = 0; index < COUNT(signals); index++) {
    deny(program, signals[index], EPERM, 0, ALL_BITS, UNLESS_LISTED, VALUES(own));
  }
  // The owner of a descriptor gets a signal of the caller's choice.
  deny(program, SYS_fcntl, EPERM, 1, ALL_BITS, IF_LISTED, VALUES(F_SETOWN, F_SETOWN_EX));
}

static filter new_filter(void) {
  filter program = {.count = 0};
  load(&program, offsetof(struct seccomp_data, arch));
  add(&program, BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0);
  return_error(&program, ENOSYS);
  load(&program, offsetof(struct seccomp_data, nr));
  return program;
}

static int install(filter *program) {
  if (ARCHITECTURE == 0) {
    errno = ENOTSUP;
    return -1;
  }
  add(program, BPF_RET | BPF_K, SECCOMP_RET_ALLOW, 0, 0);
  const struct sock_fprog whole = {program->count, program->steps};
  return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &whole);
}

int call_filter_enforce_for_trial(void) {
  filter program = new_filter();
  deny(&program, SYS_socket, EACCES, 0, ALL_BITS, UNLESS_LISTED, VALUES(AF_INET, AF_INET6, AF_NETLINK));
  return install(&program);
}

int call_filter_enforce(int abi, bool allows_unix_sockets) {
  filter program = new_filter();
  add(&program, BPF_JMP | BPF_JGE | BPF_K, FIRST_RECENT_CALL, 0, 1);
  return_error(&program, ENOSYS);
  for (size_t index = 0; index < COUNT(denied_calls); index++) {
    add(&program, BPF_JMP | BPF_JEQ | BPF_K, denied_calls[index], 0, 1);
    return_error(&program, EPERM);
  }
  restrict_open(&program, SYS_openat, 2);
#ifdef SYS_open
  restrict_open(&program, SYS_open, 1);
#endif
  // rAthena lists the machine's addresses with SIOCGIFCONF.
  deny(&program, SYS_ioctl, ENOTTY, 1, ALL_BITS, UNLESS_LISTED,
       VALUES(FIONBIO, FIONREAD, FIOCLEX, FIONCLEX, TCGETS, TIOCGWINSZ, SIOCGIFCONF));
  restrict_sockets(&program, allows_unix_sockets);
  restrict_processes(&program, abi);
  return install(&program);
}
