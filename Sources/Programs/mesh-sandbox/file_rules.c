// Landlock rules. The constants are repeated here because the build machine's headers may be older than a host's kernel.
#define _GNU_SOURCE
#include "file_rules.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kernel.h"

enum { CALL_CREATE_RULESET = 444, CALL_ADD_RULE = 445 };
enum { QUERY_VERSION = 1, RULE_PATH_BENEATH = 1 };
enum { SCOPE_ABSTRACT_SOCKETS = 1 << 0, SCOPE_SIGNALS = 1 << 1 };
enum {
  EXECUTE = 1 << 0,
  WRITE_FILE = 1 << 1,
  READ_FILE = 1 << 2,
  READ_FOLDER = 1 << 3,
  REMOVE_FOLDER = 1 << 4,
  REMOVE_FILE = 1 << 5,
  MAKE_FOLDER = 1 << 7,
  MAKE_FILE = 1 << 8,
  ALL_OF_ABI_1 = (1 << 13) - 1,
  REFER = 1 << 13,
  TRUNCATE = 1 << 14,
  DEVICE_IOCTL = 1 << 15,
  CONNECT_UNIX = 1 << 16,
};

static uint64_t handled_rights(int abi) {
  return ALL_OF_ABI_1 | (abi >= 2 ? REFER : 0) | (abi >= 3 ? TRUNCATE : 0) | (abi >= 5 ? DEVICE_IOCTL : 0) |
         (abi >= ABI_UNIX_SOCKETS ? CONNECT_UNIX : 0);
}

// No grant allows symbolic links, FIFOs or devices, which could mislead the node when it visits the same folder.
static uint64_t granted_rights(grant_kind kind) {
  const uint64_t create = READ_FILE | READ_FOLDER | WRITE_FILE | TRUNCATE | MAKE_FILE;
  switch (kind) {
    case GRANT_READ: return READ_FILE | READ_FOLDER | EXECUTE;
    case GRANT_CREATE: return create;
    case GRANT_WRITE: return create | MAKE_FOLDER | REMOVE_FILE | REMOVE_FOLDER;
    case GRANT_SOCKET: return CONNECT_UNIX;
  }
  return 0;
}

int file_rules_abi(void) { return (int)syscall(CALL_CREATE_RULESET, NULL, 0, QUERY_VERSION); }

int file_rules_create(int abi) {
  // Rights to files, rights to TCP ports, and scopes. An old kernel accepts fields that it does not know if they are 0.
  const uint64_t attributes[3] = {handled_rights(abi), 0,
                                  abi >= ABI_SIGNALS ? SCOPE_ABSTRACT_SOCKETS | SCOPE_SIGNALS : 0};
  return (int)syscall(CALL_CREATE_RULESET, attributes, sizeof attributes, 0);
}

int file_rules_grant(int rules, int abi, grant_kind kind, const char *path) {
  const int file = open(path, O_PATH | O_CLOEXEC);
  if (file < 0) return -1;
  struct stat status;
  int result = fstat(file, &status);
  if (result == 0) {
    struct __attribute__((packed)) {
      uint64_t rights;
      int32_t file;
    } rule = {granted_rights(kind) & handled_rights(abi), file};
    if (!S_ISDIR(status.st_mode)) rule.rights &= EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE | CONNECT_UNIX;
    if (rule.rights != 0) result = (int)syscall(CALL_ADD_RULE, rules, RULE_PATH_BENEATH, &rule, 0);
  }
  const int error = errno;
  close(file);
  errno = error;
  return result;
}

int file_rules_enforce(int rules) { return (int)syscall(CALL_RESTRICT_SELF, rules, 0); }
