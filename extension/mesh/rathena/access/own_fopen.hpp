// A program's own fopen() takes precedence over the C library's. Compiled as part of script.cpp only.
#pragma once

#include <cstring>

#include "opened_files.hpp"

/// The C library's second name for its fopen().
extern "C" FILE* _IO_fopen(const char* path, const char* mode);

// The parentheses keep a fork's macro of this name away.
extern "C" FILE*(fopen)(const char* path, const char* mode) {
  FILE* other = mesh::replace_file != nullptr && strcmp(mode, "rb") == 0 ? mesh::replace_file(path) : nullptr;
  return other != nullptr ? other : _IO_fopen(path, mode);
}
