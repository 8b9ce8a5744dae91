// Every shard runs the start-up events of NPCs without a map. With the same random numbers, they act as one event.
#pragma once

#include "../access/seeded_draw.hpp"
#include "../runs/start_up.hpp"

namespace mesh {

class StartUpDraws : public Module {
 public:
  void install() override {
    const auto draw = [](ScriptCommand original, script_state* st) {
      return StartUp::is_seeded(*st) ? draw_with_seed(context.start_up.next_seed(*st), original, st) : original(st);
    };
    wrap_script_commands(Outlook::drawing_commands, draw);
    wrap_script_command("getfreecell", draw);
    // Each shard shows its own players what such an event broadcasts.
    wrap_script_commands({"atcommand", "charcommand", "useatcmd"}, [this](ScriptCommand original, script_state* st) {
      const ScopedValue repeated(is_repeated_everywhere_, StartUp::is_common(*st));
      return original(st);
    });
  }

  void sent_frame(Frame& frame) override {
    if (is_repeated_everywhere_ && frame.command() == broadcast) frame.truncate(0);
  }

 private:
  static constexpr std::uint16_t broadcast = 0x3000;

  bool is_repeated_everywhere_ = false;
};

}  // namespace mesh
