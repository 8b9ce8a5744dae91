// Runs a program as another system would. Usage: restrict container|old-kernel PROGRAM [ARGUMENT]...
#define _GNU_SOURCE
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define FAIL_IF(test, value, error) \
  BPF_JUMP(BPF_JMP | (test) | BPF_K, value, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (error))
#define FAIL_IF_ARGUMENT(call, test, value, error) \
  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 4), LOAD(args[0]), FAIL_IF(test, value, error), LOAD(nr)
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define PROGRAM(steps) ((struct sock_fprog){sizeof steps / sizeof steps[0], steps})

// Neither locked memory nor user namespaces.
static struct sock_filter container[] = {
    LOAD(nr),
    FAIL_IF(BPF_JEQ, SYS_mlock, EPERM),
    FAIL_IF(BPF_JEQ, SYS_mlock2, EPERM),
    FAIL_IF(BPF_JEQ, SYS_mlockall, EPERM),
    FAIL_IF(BPF_JEQ, SYS_clone3, ENOSYS),
    FAIL_IF_ARGUMENT(SYS_clone, BPF_JSET, CLONE_NEWUSER, EPERM),
    FAIL_IF_ARGUMENT(SYS_unshare, BPF_JSET, CLONE_NEWUSER, EPERM),
    ALLOW,
};

// Linux 4.9.
static struct sock_filter old_kernel[] = {
    LOAD(nr),
    FAIL_IF(BPF_JGE, SYS_statx, ENOSYS),
    FAIL_IF_ARGUMENT(SYS_ptrace, BPF_JEQ, PTRACE_GET_SYSCALL_INFO, EIO),
    ALLOW,
};

int main(int count, char **words) {
  if (count < 3) return 64;
  const struct sock_fprog program = strcmp(words[1], "container") == 0 ? PROGRAM(container) : PROGRAM(old_kernel);
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0) {
    execvp(words[2], words + 2);
  }
  perror("restrict");
  return 126;
}
