#ifndef MESH_EXITS_H
#define MESH_EXITS_H

enum { EXIT_USAGE = 64, EXIT_NO_FORK = 124, EXIT_NO_SANDBOX = 125, EXIT_NO_PROGRAM = 126 };

// Prints both texts and errno.
_Noreturn void fail(const char *what, const char *path);
_Noreturn void misuse(const char *what, const char *word);
_Noreturn void execute(char **words);

#endif
