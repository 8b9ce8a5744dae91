// Names the function at an address. Hosts need no debugger for this, and rAthena no linker option.
#pragma once

#include <dlfcn.h>
#include <link.h>

#include <cstdint>
#include <cstring>

#include "mapped_file.hpp"

namespace mesh {

class ProgramSymbols {
 public:
  struct Place {
    const char* function;
    const char* file;
    /// As `addr2line` takes it.
    std::size_t offset;
  };

  /// Call at start-up, because a deploy may replace the file.
  static ProgramSymbols of_this_program() {
    ProgramSymbols symbols;
    Dl_info own{};
    if (dladdr(reinterpret_cast<void*>(&of_this_program), &own) == 0) return symbols;
    symbols.base_ = own.dli_fbase;
    // The latter is the loader if the program was started through it.
    for (const char* path : {own.dli_fname, "/proc/self/exe"}) {
      const std::string_view file = map_file(path);
      if (file.size() < sizeof(ElfW(Ehdr)) || memcmp(file.data(), own.dli_fbase, sizeof(ElfW(Ehdr))) != 0) continue;
      symbols.file_ = file.data();
      break;
    }
    return symbols;
  }

  Place find(const void* address) const {
    Dl_info found{};
    if (dladdr(address, &found) == 0) return {"?", "?", reinterpret_cast<std::size_t>(address)};
    const bool is_relocated = static_cast<const ElfW(Ehdr)*>(found.dli_fbase)->e_type == ET_DYN;
    const std::size_t offset =
        reinterpret_cast<std::size_t>(address) - (is_relocated ? reinterpret_cast<std::size_t>(found.dli_fbase) : 0);
    const char* function = found.dli_fbase == base_ && file_ != nullptr ? function_at(offset) : nullptr;
    if (function == nullptr) function = found.dli_sname != nullptr ? found.dli_sname : "?";
    const char* slash = strrchr(found.dli_fname, '/');
    return {function, slash != nullptr ? slash + 1 : found.dli_fname, offset};
  }

 private:
  const char* function_at(std::size_t offset) const {
    const auto& header = *reinterpret_cast<const ElfW(Ehdr)*>(file_);
    const auto* sections = reinterpret_cast<const ElfW(Shdr)*>(file_ + header.e_shoff);
    for (const auto* table = sections; table != sections + header.e_shnum; ++table) {
      if (table->sh_type != SHT_SYMTAB) continue;
      const auto* symbols = reinterpret_cast<const ElfW(Sym)*>(file_ + table->sh_offset);
      for (const auto* symbol = symbols; symbol != symbols + table->sh_size / sizeof *symbols; ++symbol) {
        if (ELF64_ST_TYPE(symbol->st_info) != STT_FUNC || offset - symbol->st_value >= symbol->st_size) continue;
        return file_ + sections[table->sh_link].sh_offset + symbol->st_name;
      }
    }
    return nullptr;
  }

  const void* base_ = nullptr;
  const char* file_ = nullptr;
};

}  // namespace mesh
