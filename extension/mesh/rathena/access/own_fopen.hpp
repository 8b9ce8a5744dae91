// A program's own fopen() takes precedence over the C library's. Compiled as part of script.cpp only.
#pragma once

#include <cstring>

#include "opened_files.hpp"

/// The C library's second name for its fopen().
extern "C" FILE* _IO_fopen(const char* path, const char* mode);

// The parentheses keep a fork's macro of this name away.
extern "C" FILE*(fopen)(const char* path, const char* mode) {
  const auto replace = strcmp(mode, "rb") == 0 ? mesh::replace_file : mesh::replace_settings;
  FILE* other = replace != nullptr && mode[0] == 'r' ? replace(path) : nullptr;
  return other != nullptr ? other : _IO_fopen(path, mode);
}
