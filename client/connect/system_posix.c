#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "connect/system.h"

struct Thread {
  pthread_t handle;
  void (*run)(void *context);
  void *context;
};

static volatile sig_atomic_t stop_requested;

static void *run_thread(void *argument) {
  Thread *thread = argument;
  thread->run(thread->context);
  return NULL;
}

Thread *system_thread_start(void (*run)(void *context), void *context) {
  Thread *thread = malloc(sizeof *thread);
  if (!thread) return NULL;
  thread->run = run;
  thread->context = context;
  if (pthread_create(&thread->handle, NULL, run_thread, thread) == 0) return thread;
  free(thread);
  return NULL;
}

void system_thread_join(Thread *thread) {
  pthread_join(thread->handle, NULL);
  free(thread);
}

void system_thread_lower_priority(void) {
  /* Only Linux applies this to the thread instead of the process. */
#ifdef __linux__
  setpriority(PRIO_PROCESS, 0, 19);
#endif
}

bool system_stop_requested(void) { return stop_requested; }

size_t system_terminal_width(void) {
  struct winsize size;
  if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return 0;
  return size.ws_col ? size.ws_col : 80;
}

void system_write(FILE *stream, const char *text) {
  fputs(text, stream);
  fflush(stream);
}

void system_hold_window(void) {}

bool system_program_path(char path[PATH_LIMIT]) { return mc_path_resolve("/proc/self/exe", path); }

bool system_cache_folder(char path[PATH_LIMIT]) {
  const char *cache = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
  if (cache && cache[0] == '/') return mc_path_join(path, cache, "mesh-connect");
  return home && home[0] && mc_path_join(path, home, ".cache/mesh-connect");
}

static void request_stop(int number) {
  (void)number;
  stop_requested = 1;
}

int main(int count, char **arguments) {
  struct sigaction action = {.sa_handler = request_stop, .sa_flags = SA_RESTART};
  sigaction(SIGINT, &action, NULL);
  sigaction(SIGTERM, &action, NULL);
  signal(SIGPIPE, SIG_IGN);
  return connect_main(count, arguments);
}
