// A seccomp filter for what Landlock does not cover: file metadata, other processes and, on older kernels, Unix sockets,
// signals and truncation.
#define _GNU_SOURCE
#include "call_filter.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <sched.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "kernel.h"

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

static void add(call_filter *program, uint16_t code, uint32_t value, size_t skip_if_true, size_t skip_if_false) {
  assert(program->count < COUNT(program->steps) && skip_if_true <= UINT8_MAX && skip_if_false <= UINT8_MAX);
  program->steps[program->count++] = (struct sock_filter){code, (uint8_t)skip_if_true, (uint8_t)skip_if_false, value};
}

static void load(call_filter *program, size_t offset) { add(program, BPF_LD | BPF_W | BPF_ABS, (uint32_t)offset, 0, 0); }

static void return_error(call_filter *program, int error) {
  add(program, BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (uint32_t)error, 0, 0);
}

typedef enum { IF_LISTED, UNLESS_LISTED } condition;

// Fails `call` depending on whether its masked argument is one of `values`. The kernel ignores the upper half of every
// argument that is checked here. Expects and leaves the call number in the accumulator.
static void deny(call_filter *program, uint32_t call, int error, size_t argument, uint32_t mask, condition when,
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
static void restrict_open(call_filter *program, uint32_t call, size_t flags) {
  deny(program, call, EACCES, flags, O_ACCMODE | O_TRUNC, IF_LISTED,
       VALUES(O_RDONLY | O_TRUNC, O_ACCMODE, O_ACCMODE | O_TRUNC));
}

static void restrict_sockets(call_filter *program, bool allows_unix_sockets) {
  if (allows_unix_sockets) {
    deny(program, SYS_socket, EACCES, 0, ALL_BITS, UNLESS_LISTED, VALUES(AF_INET, AF_INET6, AF_UNIX));
  } else {
    deny(program, SYS_socket, EACCES, 0, ALL_BITS, UNLESS_LISTED, VALUES(AF_INET, AF_INET6));
  }
  // One end of a datagram pair can send to any path.
  deny(program, SYS_socketpair, EACCES, 1, SOCKET_TYPE_MASK, UNLESS_LISTED, VALUES(SOCK_STREAM));
}

// A template cannot know the ids of its forks, so its filter denies every signal. A fork's signal to itself therefore
// raises SIGSYS, with the wanted signal in `si_errno`, and the extension sends that signal through a timer.
static void trap_signal_to_self(call_filter *program, uint32_t call, size_t signal_argument, uint32_t own) {
  add(program, BPF_JMP | BPF_JEQ | BPF_K, call, 0, 7);
  load(program, offsetof(struct seccomp_data, args));
  add(program, BPF_JMP | BPF_JEQ | BPF_K, own, 0, 4);
  load(program, offsetof(struct seccomp_data, args) + signal_argument * sizeof(uint64_t));
  add(program, BPF_ALU | BPF_AND | BPF_K, SECCOMP_RET_DATA, 0, 0);
  add(program, BPF_ALU | BPF_OR | BPF_K, SECCOMP_RET_TRAP, 0, 0);
  add(program, BPF_RET | BPF_A, 0, 0, 0);
  load(program, offsetof(struct seccomp_data, nr));
}

static void restrict_processes(call_filter *program, int abi, program_role role, pid_t process) {
  // No process has this id.
  const uint32_t own = role == ROLE_TEMPLATE ? INT32_MAX : (uint32_t)process;
  const uint32_t on_self[] = {SYS_prlimit64, SYS_sched_setaffinity, SYS_sched_setscheduler, SYS_sched_setparam,
                              SYS_sched_setattr};
  for (size_t index = 0; index < COUNT(on_self); index++) {
    deny(program, on_self[index], EPERM, 0, ALL_BITS, UNLESS_LISTED, VALUES(0, own));
  }
  if (role != ROLE_TEMPLATE) deny(program, SYS_prctl, EPERM, 0, ALL_BITS, IF_LISTED, VALUES(PR_SET_PDEATHSIG));
  deny(program, SYS_clone, EPERM, 0, CLONE_NEWUSER, IF_LISTED, VALUES(CLONE_NEWUSER));
  // A lease on a file of the tree would block the node when it reads that file.
  deny(program, SYS_fcntl, EPERM, 1, ALL_BITS, IF_LISTED, VALUES(F_SETLEASE));
  if (abi >= ABI_SIGNALS) return;
  if (role == ROLE_FORK || role == ROLE_FORK_ON_TRIAL) {
    trap_signal_to_self(program, SYS_kill, 1, own);
    trap_signal_to_self(program, SYS_tgkill, 2, own);
  }
  const uint32_t signals[] = {SYS_kill, SYS_tkill, SYS_tgkill, SYS_rt_sigqueueinfo, SYS_rt_tgsigqueueinfo};
  for (size_t index = 0; index < COUNT(signals); index++) {
    deny(program, signals[index], EPERM, 0, ALL_BITS, UNLESS_LISTED, VALUES(own));
  }
  // The owner of a descriptor gets a signal of the caller's choice.
  deny(program, SYS_fcntl, EPERM, 1, ALL_BITS, IF_LISTED, VALUES(F_SETOWN, F_SETOWN_EX));
}

static call_filter new_filter(void) {
  call_filter program = {.count = 0};
  load(&program, offsetof(struct seccomp_data, arch));
  add(&program, BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0);
  return_error(&program, ENOSYS);
  load(&program, offsetof(struct seccomp_data, nr));
  return program;
}

static void end_call(call_filter *program, uint32_t call, uint32_t result) {
  add(program, BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1);
  add(program, BPF_RET | BPF_K, result, 0, 0);
}

// The fork has opened its connections before. Threads end with it, but processes would not.
static void deny_sockets_and_processes(call_filter *program) {
  end_call(program, SYS_socket, SECCOMP_RET_ERRNO | EACCES);
  deny(program, SYS_clone, EPERM, 0, CLONE_THREAD, UNLESS_LISTED, VALUES(CLONE_THREAD));
#ifdef SYS_fork
  end_call(program, SYS_fork, SECCOMP_RET_ERRNO | EPERM);
  end_call(program, SYS_vfork, SECCOMP_RET_ERRNO | EPERM);
#endif
}

static int install(call_filter program, unsigned flags) {
  if (ARCHITECTURE == 0) {
    errno = ENOTSUP;
    return -1;
  }
  const struct sock_fprog whole = {program.count, program.steps};
  return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &whole);
}

int call_filter_enforce(call_filter program) { return install(program, 0); }

int call_filter_divert_network(void) {
  call_filter program = new_filter();
  // Only TCP needs `connect` or `listen`, and even TCP can connect with its first bytes.
  deny(&program, SYS_socket, EACCES, 1, SOCKET_TYPE_MASK, UNLESS_LISTED, VALUES(SOCK_STREAM));
  deny(&program, SYS_socket, EACCES, 2, ALL_BITS, UNLESS_LISTED, VALUES(0, IPPROTO_TCP));
  deny(&program, SYS_sendto, EACCES, 3, MSG_FASTOPEN, IF_LISTED, VALUES(MSG_FASTOPEN));
  deny(&program, SYS_sendmsg, EACCES, 2, MSG_FASTOPEN, IF_LISTED, VALUES(MSG_FASTOPEN));
  deny(&program, SYS_sendmmsg, EACCES, 3, MSG_FASTOPEN, IF_LISTED, VALUES(MSG_FASTOPEN));
  // It succeeds, and does nothing.
  end_call(&program, SYS_bind, SECCOMP_RET_ERRNO);
  end_call(&program, SYS_connect, SECCOMP_RET_USER_NOTIF);
  end_call(&program, SYS_listen, SECCOMP_RET_USER_NOTIF);
  add(&program, BPF_RET | BPF_K, SECCOMP_RET_ALLOW, 0, 0);
  return install(program, SECCOMP_FILTER_FLAG_NEW_LISTENER);
}

call_filter call_filter_make_for_trial(void) {
  call_filter program = new_filter();
  deny(&program, SYS_socket, EACCES, 0, ALL_BITS, UNLESS_LISTED, VALUES(AF_INET, AF_INET6, AF_NETLINK));
  add(&program, BPF_RET | BPF_K, SECCOMP_RET_ALLOW, 0, 0);
  return program;
}

call_filter call_filter_make(int abi, bool allows_unix_sockets, program_role role, pid_t process) {
  call_filter program = new_filter();
  if (role == ROLE_TEMPLATE) end_call(&program, CALL_RESTRICT_SELF, SECCOMP_RET_ALLOW);
  if (role == ROLE_FORK_ON_TRIAL) deny_sockets_and_processes(&program);
  add(&program, BPF_JMP | BPF_JGE | BPF_K, FIRST_RECENT_CALL, 0, 1);
  return_error(&program, ENOSYS);
  for (size_t index = 0; index < COUNT(denied_calls); index++) {
    end_call(&program, denied_calls[index], SECCOMP_RET_ERRNO | EPERM);
  }
  restrict_open(&program, SYS_openat, 2);
#ifdef SYS_open
  restrict_open(&program, SYS_open, 1);
#endif
  // rAthena lists the machine's addresses with SIOCGIFCONF.
  deny(&program, SYS_ioctl, ENOTTY, 1, ALL_BITS, UNLESS_LISTED,
       VALUES(FIONBIO, FIONREAD, FIOCLEX, FIONCLEX, TCGETS, TIOCGWINSZ, SIOCGIFCONF));
  restrict_sockets(&program, allows_unix_sockets);
  restrict_processes(&program, abi, role, process);
  add(&program, BPF_RET | BPF_K, SECCOMP_RET_ALLOW, 0, 0);
  return program;
}
