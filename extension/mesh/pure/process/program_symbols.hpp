// Names the function at an address, and finds one by its name. This needs no debugger, and rAthena no linker option.
#pragma once

#include <dlfcn.h>
#include <link.h>

#include <cstdint>
#include <cstring>
#include <set>
#include <string>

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
    const char* function = found.dli_fbase == base_ ? function_at(offset) : nullptr;
    if (function == nullptr) function = found.dli_sname != nullptr ? found.dli_sname : "?";
    const char* slash = strrchr(found.dli_fname, '/');
    return {function, slash != nullptr ? slash + 1 : found.dli_fname, offset};
  }

  /// False for a stripped program.
  bool has_names() const {
    return find_function([](const ElfW(Sym)&, const char*) { return true; }) != nullptr;
  }

  /// The function with this name in the source and with four parameters of plain types, as a timer's has. Null unless
  /// there is exactly one.
  void* function_named(const std::string& name) const {
    const std::string mangled = std::to_string(name.size()) + name;
    std::set<std::size_t> offsets;
    find_function([&](const ElfW(Sym) & symbol, std::string_view text) {
      // The other suffixes mark parts and variants of a function.
      text = text.substr(0, std::min(text.find(".lto_priv."), text.find(".llvm.")));
      const std::size_t start = text.rfind(mangled);
      if (start == text.npos) return false;
      const std::string_view parameters = text.substr(start + mangled.size());
      // A namespace ends with an E.
      if (parameters.size() == (parameters.rfind('E', 0) == 0 ? 5 : 4)) offsets.insert(symbol.st_value);
      return false;
    });
    if (offsets.size() != 1) return nullptr;
    const bool is_relocated = reinterpret_cast<const ElfW(Ehdr)*>(file_)->e_type == ET_DYN;
    return reinterpret_cast<void*>(*offsets.begin() + (is_relocated ? reinterpret_cast<std::size_t>(base_) : 0));
  }

 private:
  const char* function_at(std::size_t offset) const {
    return find_function(
        [=](const ElfW(Sym) & symbol, const char*) { return offset - symbol.st_value < symbol.st_size; });
  }

  /// The name of the first function for which `matches(symbol, name)` holds, or null.
  template <typename Test>
  const char* find_function(Test matches) const {
    if (file_ == nullptr) return nullptr;
    const auto& header = *reinterpret_cast<const ElfW(Ehdr)*>(file_);
    const auto* sections = reinterpret_cast<const ElfW(Shdr)*>(file_ + header.e_shoff);
    for (const auto* table = sections; table != sections + header.e_shnum; ++table) {
      if (table->sh_type != SHT_SYMTAB) continue;
      const auto* symbols = reinterpret_cast<const ElfW(Sym)*>(file_ + table->sh_offset);
      for (const auto* symbol = symbols; symbol != symbols + table->sh_size / sizeof *symbols; ++symbol) {
        const char* name = file_ + sections[table->sh_link].sh_offset + symbol->st_name;
        if (ELF64_ST_TYPE(symbol->st_info) == STT_FUNC && matches(*symbol, name)) return name;
      }
    }
    return nullptr;
  }

  const void* base_ = nullptr;
  const char* file_ = nullptr;
};

}  // namespace mesh
