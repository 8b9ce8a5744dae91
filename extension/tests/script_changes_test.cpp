#include "../mesh/pure/reloads/script_changes.hpp"

#include "check.hpp"

using namespace mesh;
using Function = ScriptChanges::Function;

namespace {

std::string function(const std::string& name, int result) {
  return "function\tscript\t" + name + "\t{ return " + std::to_string(result) + "; }\n";
}

/// The second file is reloaded.
ScriptChanges changes_of(const std::vector<std::string>& files, const std::string& edited) {
  NpcIndex before, after;
  for (std::uint32_t number = 0; number < files.size(); ++number) before.add_file(number, files[number]);
  after.add_file(1, edited);
  return {before, after, {1}};
}

}  // namespace

TEST(a_reload_replaces_only_functions_whose_effective_definition_changes) {
  const std::string old = function("Same", 1) + function("Edited", 1) + function("Gone", 1) + function("Hidden", 1);
  const std::string now = function("New", 1) + function("Same", 1) + function("Edited", 2) + function("Hidden", 2);
  const ScriptChanges changes = changes_of({function("Other", 1), old, function("Hidden", 3)}, now);
  const std::map<std::string, Function> expected{{"Same", Function::kept},
                                                 {"Edited", Function::replaced},
                                                 {"Gone", Function::removed},
                                                 {"Hidden", Function::kept},
                                                 {"New", Function::replaced}};
  CHECK(changes.functions == expected);
  CHECK(!changes.needs_other_file);
  CHECK(changes_of({function("F", 1), function("F", 2)}, "").needs_other_file);
}

TEST(a_reload_keeps_commands_of_other_files_and_shards) {
  const ScriptChanges changes =
      changes_of({"-\tscript\tA\t-1,{ bindatcmd \"other\", \"B::OnA\"; }\n",
                  "-\tscript\tB\t-1,{ bindatcmd(\"@old\", \"B::OnA\"); unbindatcmd \"x\"; }\n"},
                 "geffen,1,1,4\tscript\tC\t1,{\n// bindatcmd \"old\", \"C::OnA\";\nbindatcmd \"far\", \"C::OnA\"; }\n");
  CHECK(changes.old_commands == std::set<std::string>{"old"});
  CHECK((changes.lasting_commands == std::set<std::string>{"far", "other"}));
}
