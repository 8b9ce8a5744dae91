#include <io.h>
#include <process.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <windows.h>

#include "connect/system.h"

struct Thread {
  HANDLE handle;
  void (*run)(void *context);
  void *context;
};

static atomic_bool stop_requested;

static unsigned __stdcall run_thread(void *argument) {
  Thread *thread = argument;
  thread->run(thread->context);
  return 0;
}

Thread *system_thread_start(void (*run)(void *context), void *context) {
  Thread *thread = malloc(sizeof *thread);
  if (!thread) return NULL;
  thread->run = run;
  thread->context = context;
  thread->handle = (HANDLE)_beginthreadex(NULL, 0, run_thread, thread, 0, NULL);
  if (thread->handle) return thread;
  free(thread);
  return NULL;
}

void system_thread_join(Thread *thread) {
  WaitForSingleObject(thread->handle, INFINITE);
  CloseHandle(thread->handle);
  free(thread);
}

void system_thread_lower_priority(void) { SetThreadPriority(GetCurrentThread(), THREAD_MODE_BACKGROUND_BEGIN); }

bool system_stop_requested(void) { return stop_requested; }

size_t system_terminal_width(void) {
  CONSOLE_SCREEN_BUFFER_INFO console;
  if (!GetConsoleScreenBufferInfo(GetStdHandle(STD_OUTPUT_HANDLE), &console)) return 0;
  return (size_t)(console.srWindow.Right - console.srWindow.Left + 1);
}

void system_write(FILE *stream, const char *text) {
  HANDLE handle = (HANDLE)_get_osfhandle(_fileno(stream));
  wchar_t wide[2 * PATH_LIMIT];
  DWORD ignored;
  int size = GetConsoleMode(handle, &ignored) ? MultiByteToWideChar(CP_UTF8, 0, text, -1, wide, ARRAYSIZE(wide)) : 0;
  if (size > 0) {
    WriteConsoleW(handle, wide, (DWORD)size - 1, &ignored, NULL);
    return;
  }
  fputs(text, stream);
  fflush(stream);
}

void system_hold_window(void) {
  DWORD process;
  if (system_terminal_width() == 0 || GetConsoleProcessList(&process, 1) != 1) return;
  system_write(stdout, "Press Enter to close this window.\n");
  getchar();
}

static bool narrow(const wchar_t *wide, char text[PATH_LIMIT]) {
  return wide && WideCharToMultiByte(CP_UTF8, 0, wide, -1, text, PATH_LIMIT, NULL, NULL) > 0;
}

bool system_program_path(char path[PATH_LIMIT]) {
  wchar_t wide[PATH_LIMIT];
  return GetModuleFileNameW(NULL, wide, PATH_LIMIT) > 0 && narrow(wide, path);
}

bool system_cache_folder(char path[PATH_LIMIT]) {
  char base[PATH_LIMIT];
  return narrow(_wgetenv(L"LOCALAPPDATA"), base) && mc_path_join(path, base, "mesh-connect");
}

static BOOL WINAPI request_stop(DWORD event) {
  stop_requested = true;
  /* For these events, the process ends when the handler returns. The sessions need a moment to close. */
  if (event != CTRL_C_EVENT && event != CTRL_BREAK_EVENT) Sleep(1000);
  return TRUE;
}

int wmain(int count, wchar_t **wide);
int wmain(int count, wchar_t **wide) {
  char **arguments = calloc((size_t)count + 1, sizeof *arguments);
  for (int i = 0; i < count; i++) {
    if (arguments && (arguments[i] = malloc(PATH_LIMIT)) && narrow(wide[i], arguments[i])) continue;
    fputs("error: an argument is too long\n", stderr);
    exit(64);
  }
  SetConsoleCtrlHandler(request_stop, TRUE);
  exit(connect_main(count, arguments));
}
