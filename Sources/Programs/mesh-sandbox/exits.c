// The ways in which mesh-sandbox ends: with an error, or by becoming the program.
#include "exits.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

_Noreturn void fail(const char *what, const char *path) {
  fprintf(stderr, "mesh-sandbox: %s%s: %s\n", what, path, strerror(errno));
  _exit(EXIT_NO_SANDBOX);
}

_Noreturn void misuse(const char *what, const char *word) {
  fprintf(stderr, "mesh-sandbox: %s%s (see --help)\n", what, word);
  _exit(EXIT_USAGE);
}

_Noreturn void execute(char **words) {
  execv(words[0], words);
  fprintf(stderr, "mesh-sandbox: cannot execute %s: %s\n", words[0], strerror(errno));
  _exit(EXIT_NO_PROGRAM);
}
