/* What mesh-connect needs from POSIX or Windows besides sockets and files. Text is UTF-8. */
#ifndef CONNECT_SYSTEM_H
#define CONNECT_SYSTEM_H

#include <stdio.h>

#include "io/files.h"

typedef struct Thread Thread;

/* Called by the system's entry point. */
int connect_main(int count, char **arguments);

/* Returns NULL on failure. */
Thread *system_thread_start(void (*run)(void *context), void *context);
void system_thread_join(Thread *thread);
/* Lets the game have the processor and the disk before this thread. */
void system_thread_lower_priority(void);

/* True after Ctrl-C or a request to terminate. */
bool system_stop_requested(void);
/* 0 unless standard output is a terminal. */
size_t system_terminal_width(void);
void system_write(FILE *stream, const char *text);
/* Keeps a window that was opened by a double click, so that its error can be read. */
void system_hold_window(void);

bool system_program_path(char path[PATH_LIMIT]);
bool system_cache_folder(char path[PATH_LIMIT]);

#endif
