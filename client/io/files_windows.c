#include <direct.h>
#include <errno.h>
#include <fcntl.h>
#include <io.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/utime.h>
#include <windows.h>

#include "io/files.h"

typedef struct {
  wchar_t text[PATH_LIMIT];
} WidePath;

/* A path that is not UTF-8 becomes empty, so it names no file. */
static WidePath widen(const char *path) {
  WidePath wide;
  if (!MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, path, -1, wide.text, PATH_LIMIT)) wide.text[0] = L'\0';
  /* Paths that start with \\?\ take no other separator. */
  for (wchar_t *at = wide.text; *at; at++) {
    if (*at == L'/') *at = L'\\';
  }
  return wide;
}

static bool narrow(const wchar_t *wide, char path[PATH_LIMIT]) {
  return WideCharToMultiByte(CP_UTF8, 0, wide, -1, path, PATH_LIMIT, NULL, NULL) > 0;
}

static bool failure(void) {
  DWORD error = GetLastError();
  errno =
      error == ERROR_FILE_NOT_FOUND || error == ERROR_PATH_NOT_FOUND || error == ERROR_INVALID_NAME ? ENOENT : EACCES;
  return false;
}

/* Shares everything, because the game and its patcher use the same files. */
static HANDLE open_shared(const char *path, DWORD access, DWORD flags) {
  return CreateFileW(widen(path).text, access, FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE, NULL,
                     OPEN_EXISTING, flags, NULL);
}

int mc_file_open(const char *path) {
  HANDLE handle = open_shared(path, GENERIC_READ, FILE_FLAG_SEQUENTIAL_SCAN);
  if (handle == INVALID_HANDLE_VALUE) {
    failure();
    return -1;
  }
  int file = _open_osfhandle((intptr_t)handle, _O_RDONLY | _O_BINARY);
  if (file < 0) CloseHandle(handle);
  return file;
}

int mc_file_create(const char *path) {
  return _wopen(widen(path).text, _O_WRONLY | _O_CREAT | _O_EXCL | _O_BINARY | _O_NOINHERIT, _S_IREAD | _S_IWRITE);
}

long mc_file_read(int file, void *bytes, unsigned capacity) { return _read(file, bytes, capacity); }
long mc_file_write(int file, const void *bytes, unsigned size) { return _write(file, bytes, size); }
bool mc_file_close(int file) { return _close(file) == 0; }
bool mc_file_remove(const char *path) { return _wunlink(widen(path).text) == 0; }
void mc_file_touch(const char *path) { _wutime(widen(path).text, NULL); }
bool mc_folder_create(const char *path) { return _wmkdir(widen(path).text) == 0; }

bool mc_file_rename(const char *from, const char *to) {
  return MoveFileExW(widen(from).text, widen(to).text, MOVEFILE_REPLACE_EXISTING) || failure();
}

bool mc_file_facts(const char *path, FileFacts *facts) {
  WIN32_FILE_ATTRIBUTE_DATA data;
  if (!GetFileAttributesExW(widen(path).text, GetFileExInfoStandard, &data)) return failure();
  facts->size = (uint64_t)data.nFileSizeHigh << 32 | data.nFileSizeLow;
  facts->modified = (int64_t)((uint64_t)data.ftLastWriteTime.dwHighDateTime << 32 | data.ftLastWriteTime.dwLowDateTime);
  facts->is_folder = data.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY;
  facts->is_regular = !facts->is_folder;
  return true;
}

void mc_folder_list(const char *path, NameVisitor visit, void *context) {
  char text[PATH_LIMIT];
  WIN32_FIND_DATAW entry;
  if (!mc_path_join(text, path, "*")) return;
  HANDLE search = FindFirstFileW(widen(text).text, &entry);
  if (search == INVALID_HANDLE_VALUE) return;
  do {
    if (narrow(entry.cFileName, text)) visit(context, text);
  } while (FindNextFileW(search, &entry));
  FindClose(search);
}

bool mc_path_resolve(const char *path, char resolved[PATH_LIMIT]) {
  WidePath wide;
  HANDLE handle = open_shared(path, 0, FILE_FLAG_BACKUP_SEMANTICS);
  if (handle == INVALID_HANDLE_VALUE) return failure();
  DWORD length = GetFinalPathNameByHandleW(handle, wide.text, PATH_LIMIT, FILE_NAME_NORMALIZED);
  CloseHandle(handle);
  if (length == 0 || length >= PATH_LIMIT || !narrow(wide.text, resolved)) return failure();
  for (char *at = resolved; *at; at++) {
    if (*at == '\\') *at = '/';
  }
  return true;
}
