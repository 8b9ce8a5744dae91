// Takes the answer of an `@` or `#` command to whoever gave it, also if it has to wait for another shard.
#pragma once

#include "../travel/proxy_player.hpp"

namespace mesh {

class CommandAnswers : public Module {
 public:
  /// Writes to the client of `giver`, who may be a proxy.
  using Answer = std::function<void(map_session_data& giver)>;
  using Listener = std::function<void(const Answer&)>;

  enum ReplyField : std::uint32_t { echo_field = 1, found_field, map_field, x_field, y_field, likeness_field };

  /// What rAthena adds when a command returns an error.
  static void show_failure(map_session_data& giver, const std::string& command) {
    clif_displaymessage(giver.fd, phrase(&giver, 154, command.c_str()).c_str());
  }

  /// Runs another shard's command, and replies with what it writes to `giver`.
  template <typename Command>
  void serve(const RelayMessage& request, ProxyPlayer& giver, Command command) {
    served_ = {&request, giver.get()};
    command();
    if (const RelayMessage* open = std::exchange(served_, {}).request) reply(*open, giver);
  }

  bool is_far_giver(const map_session_data* sd) const { return sd == served_.giver; }

  /// Call from a command, with the descriptor that it answers to. Call the result once.
  Listener later(int32 fd) {
    const auto* sd = session_isActive(fd) ? static_cast<map_session_data*>(session[fd]->session_data) : nullptr;
    if (served_.request != nullptr && is_far_giver(sd)) {
      return [request = *std::exchange(served_.request, nullptr),
              language = served_.giver->langtype](const Answer& answer) {
        ProxyPlayer giver(actor_of(request));
        giver->langtype = language;
        answer(*giver);
        reply(request, giver);
      };
    }
    return [character = sd != nullptr ? sd->status.char_id : 0](const Answer& answer) {
      map_session_data* giver = map_charid2sd(character);
      giver != nullptr ? answer(*giver) : answer(*ProxyPlayer(RemotePlayer{}));
    };
  }

 private:
  struct Served {
    /// Null once a listener has to reply.
    const RelayMessage* request = nullptr;
    const map_session_data* giver = nullptr;
  };

  static void reply(const RelayMessage& request, ProxyPlayer& giver) {
    context.relay.reply(
        request, Writer().flag(found_field, true).message(echo_field, Echo::encode(giver.take_packets())).bytes());
  }

  Served served_;
};

}  // namespace mesh
