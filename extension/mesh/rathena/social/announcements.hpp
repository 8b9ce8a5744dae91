// Gives announcements their colour on other shards. rAthena marks every one that it sends to the char-server as blue.
#pragma once

#include "../scripts/call_arguments.hpp"

namespace mesh {

class Announcements : public Module {
 public:
  void install() override {
    wrap_script_command("announce", [this](ScriptCommand original, script_state* st) {
      flags_ = argument_at(st, 1)->number;
      const int32 result = original(st);
      flags_ = BC_DEFAULT;
      return result;
    });
    // Older versions have one function for both commands.
    for (const char* name : {"kami", "kamib"}) {
      wrap_at_command(
          name, [this](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command, const char* text) {
            flags_ = strcmpi(at_command_name(command + 1), "kamib") == 0 ? BC_BLUE : BC_DEFAULT;
            const int32 result = original(fd, sd, command, text);
            flags_ = BC_DEFAULT;
            return result;
          });
    }
  }

  void sent_frame(Frame& frame) override {
    if (frame.command() != broadcast || frame.u32(4) != no_font_colour || frame.size() <= text_offset + mark_size) {
      return;
    }
    std::uint8_t* text = frame.data() + text_offset;
    if (memcmp(text, "blue", mark_size) != 0 || (flags_ & BC_BLUE) != 0) return;
    if ((flags_ & BC_WOE) != 0) return static_cast<void>(memcpy(text, "ssss", mark_size));
    memmove(text, text + mark_size, frame.size() - text_offset - mark_size);
    frame.truncate(frame.size() - mark_size);
    frame.set(2, frame.size(), 2);
  }

 private:
  static constexpr std::uint16_t broadcast = 0x3000;
  static constexpr std::uint32_t no_font_colour = 0xff000000;
  static constexpr std::size_t text_offset = 16;
  /// Clients take the colour from the start of the text.
  static constexpr std::size_t mark_size = 4;

  /// Of the command that is running.
  std::int64_t flags_ = BC_DEFAULT;
};

}  // namespace mesh
