// The module for the three kinds of War of Emperium. It keeps whether a war runs; castles' monsters, NPCs, walls and
// map flags have their own records.
#pragma once

#include "../../pure/world/war.hpp"
#include "../access/wrap.hpp"

namespace mesh {

class Wars : public Module {
 public:
  /// Starting or ending a war evicts players and rebuilds castles, so start-up scripts may only ask for it.
  void install() override {
    for (Edition& edition : editions_) {
      defer("agitstart", edition, War::Request::start);
      defer("agitend", edition, War::Request::end);
    }
  }

  void restore(Phase phase, Restoration& restoration) override {
    for (Edition& edition : editions_) {
      if (phase == Phase::early) {
        restoration.one(edition.key(), [&](const Key&, const Reader& value) { edition.war = War::decode(value); });
        edition.flag = edition.war.continues(unix_now());
      } else if (phase == Phase::done) {
        settle(edition);
      }
    }
  }

  void checkpoint() override {
    for (Edition& edition : editions_) {
      if (edition.war.observe(edition.flag, unix_now())) context.records.put(edition.key(), edition.war.encode());
    }
  }

 private:
  struct Edition {
    const char* suffix;
    bool& flag;
    bool (*start)();
    bool (*end)();
    War war{};
    War::Request request = War::Request::none;

    Key key() const { return {RecordType::world, "", std::string("war") + suffix}; }
  };

  static void defer(const std::string& command, Edition& edition, War::Request request) {
    wrap_script_command((command + edition.suffix).c_str(),
                        [&edition, request](ScriptCommand original, script_state* st) -> int32 {
                          if (playing()) return original(st);
                          edition.request = request;
                          return SCRIPT_CMD_SUCCESS;
                        });
  }

  static std::int64_t hour_start(std::int64_t now) {
    const auto seconds = static_cast<time_t>(now / 1000);
    const tm* local = localtime(&seconds);
    return (seconds - local->tm_min * 60 - local->tm_sec) * std::int64_t{1000};
  }

  static void settle(Edition& edition) {
    const std::int64_t now = unix_now();
    const War::Outcome outcome = edition.war.outcome(edition.request, now, hour_start(now));
    edition.flag = edition.war.is_running;
    if (outcome != War::Outcome::start && outcome != War::Outcome::end) return;
    // The events run from a timer, so that every module sees their effects as ordinary changes.
    const TimerFunc change = [](int32, t_tick, int32 starts, intptr_t data) -> int32 {
      const Edition& chosen = *reinterpret_cast<const Edition*>(data);
      return starts != 0 ? chosen.start() : chosen.end();
    };
    add_timer(gettick(), change, outcome == War::Outcome::start, reinterpret_cast<intptr_t>(&edition));
  }

  std::array<Edition, 3> editions_{
      {{"", agit_flag, [] { return guild_agit_start(); }, [] { return guild_agit_end(); }},
       {"2", agit2_flag, [] { return guild_agit2_start(); }, [] { return guild_agit2_end(); }},
       {"3", agit3_flag, [] { return guild_agit3_start(); }, [] { return guild_agit3_end(); }}}};
};

}  // namespace mesh
