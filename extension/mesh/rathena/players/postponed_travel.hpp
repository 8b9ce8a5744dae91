// `@go` and `@load` in a script.
#pragma once

#include "departures.hpp"

namespace mesh {

/// rAthena ends a script whose player crosses, so the rest of it would neither charge nor pay. Only `@go` itself knows
/// its destination. These commands therefore run when the script has ended or waits.
class PostponedTravel : public Module {
 public:
  void install() override {
    wrap("go", [](const map_session_data&) { return true; });
    wrap("load", [](const map_session_data& sd) { return remote_map_index(sd.status.save_point.map) != 0; });
  }

  void baseline() override {
    ClientHolds::install([this](const map_session_data& sd) { return orders_.count(block(sd).id) > 0; });
  }

  void after_timers() override {
    has_new_order_ = false;
    for (auto& [account, order] : std::exchange(orders_, {})) {
      map_session_data* sd = map_id2sd(account);
      if (sd == nullptr || whereabouts(*sd) != order.origin) continue;
      if (Departures::awaits_answer(*sd) || suspended_runs.holds(account)) {
        orders_.emplace(account, std::move(order));
      } else {
        order.run(sd->fd, sd, order.name.c_str(), order.text.c_str());
      }
    }
  }

  bool before_commit() override { return has_new_order_; }

 private:
  /// A later warp of the same script changes this, and so replaces the command.
  using Whereabouts = std::pair<uint16, bool>;

  struct Order {
    AtCommandFunc run;
    std::string name;
    std::string text;
    Whereabouts origin;
  };

  static Whereabouts whereabouts(const map_session_data& sd) {
    const Departures::Destination* to = Departures::destination_of(sd);
    return {to != nullptr ? to->map : sd.mapindex, block(sd).prev != nullptr};
  }

  void wrap(const char* command, bool (*may_cross)(const map_session_data&)) {
    wrap_at_command(command, [this, may_cross](AtCommandFunc original, int32 fd, map_session_data* sd, const char* name,
                                               const char* text) {
      if (!may_cross(*sd) || Departures::busy_players().count(sd) == 0) return original(fd, sd, name, text);
      orders_.insert_or_assign(block(*sd).id, Order{original, name, text, whereabouts(*sd)});
      has_new_order_ = true;
      ClientHolds::interrupt();
      return 0;
    });
  }

  /// By account.
  std::map<int32, Order> orders_;
  bool has_new_order_ = false;
};

}  // namespace mesh
