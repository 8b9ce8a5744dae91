// Makes script commands and `@` commands wait for the loan of the guild storage that they use.
#pragma once

#include "../../pure/commands/call.hpp"
#include "../runs/script_waits.hpp"
#include "guild_storages.hpp"

namespace mesh {

class GuildStorageCommands : public Module {
 public:
  explicit GuildStorageCommands(GuildStorages& storages) : storages_(storages) {}

  void install() override {
    for (const Access& access : accesses) {
      wrap_script_command(access.name, [this, &access](ScriptCommand original, script_state* st) {
        return ScriptWaits::is_waiting(st) ? ScriptWaits::proceed(st) : use(access, original, st, can_wait(*st));
      });
    }
    wrap_script_command("guildopenstorage", [this](ScriptCommand original, script_state* st) {
      return ScriptWaits::is_waiting(st) ? ScriptWaits::proceed(st) : open(original, st);
    });
    wrap_command("guildstorage", Verb::open);
    wrap_command("cleargstorage", Verb::use);
    context.relay.postpone(Topic::trusted_call, [this](const RelayMessage& message) { return postpones(message); });
  }

 private:
  using Verb = GuildStorages::Verb;
  using Outcome = GuildStorages::Outcome;

  struct Access {
    const char* name;
    /// The optional argument that names the player, counted from 0.
    std::size_t player;
    bool names_character;
    /// The script would go on to reward the player as if the command had worked.
    bool ends_script_on_failure;
  };

  /// The last two exist only in Pandas.
  static constexpr Access accesses[] = {
      {"guildstoragecountitem", 1, false, false}, {"guildstoragecountitem2", 8, false, false},
      {"guildstoragedelitem", 2, false, true},    {"guildstoragedelitem2", 9, false, true},
      {"getguildstoragelist", 0, true, true},     {"getguildstorageinfo", 2, true, false},
  };

  static constexpr int32 command_failed_message = 154;

  /// Not the calculation of a player's stats, and not another shard's call.
  static bool can_wait(const script_state& st) { return st.oid != 0 && st.script->script_buf != nullptr; }

  static map_session_data* player(const Access& access, std::int64_t id) {
    return access.names_character ? map_charid2sd(static_cast<int32>(id)) : map_id2sd(static_cast<int32>(id));
  }

  /// rAthena refuses these commands while the player has any storage open.
  bool must_wait(const map_session_data* sd) const {
    return sd != nullptr && sd->state.storage_flag == 0 && storages_.must_borrow(*sd);
  }

  static void report_failure(const char* command, int32 guild) {
    report(std::string(command) + " could not get the storage of guild " + std::to_string(guild) + " in time");
  }

  int32 use(const Access& access, ScriptCommand original, script_state* st, bool may_wait) {
    const auto argument = static_cast<int32>(access.player) + 2;
    const map_session_data* sd =
        script_hasdata(st, argument) ? player(access, script_getnum(st, argument)) : map_id2sd(st->rid);
    if (!must_wait(sd)) return original(st);
    if (may_wait) {
      const auto go_on = [this, &access, original, wake = ScriptWaits::wait(st)](Outcome outcome) {
        wake([this, &access, original, outcome](script_state* woken) {
          return use(access, original, woken, outcome != Outcome::gone);
        });
      };
      storages_.borrow(sd->status.guild_id, Verb::use, sd->status.char_id, go_on);
      return SCRIPT_CMD_SUCCESS;
    }
    report_failure(access.name, sd->status.guild_id);
    if (access.ends_script_on_failure) st->state = END;
    return push_result(st, -1);
  }

  bool must_wait_to_open(map_session_data* sd) { return must_wait(sd) && storages_.may_open(*sd); }

  int32 open(ScriptCommand original, script_state* st) {
    map_session_data* sd = map_id2sd(st->rid);
    if (!can_wait(*st) || !must_wait_to_open(sd)) return original(st);
    const auto rest = [this, original](script_state* woken) -> int32 {
      if (!must_wait_to_open(map_id2sd(woken->rid))) return original(woken);
      return push_result(woken, GSTORAGE_ALREADY_OPEN);
    };
    storages_.borrow(sd->status.guild_id, Verb::open, sd->status.char_id,
                     [wake = ScriptWaits::wait(st), rest](Outcome) { wake(rest); });
    return SCRIPT_CMD_SUCCESS;
  }

  void wrap_command(const char* name, Verb verb) {
    wrap_at_commands({name}, [this, name, verb](const AtCall& call) -> int32 {
      const auto [original, fd, sd, command, text] = call;
      const bool waits_for_loan = verb == Verb::open ? sd->npc_id == 0 && must_wait_to_open(sd) : must_wait(sd);
      if (!waits_for_loan) return call.run();
      // The player of `#command` is not the one who typed it.
      const auto* typist = session_isActive(fd) ? static_cast<map_session_data*>(session[fd]->session_data) : nullptr;
      const Typed typed{name, original, command, text, sd->status.char_id, typist ? typist->status.char_id : 0};
      storages_.borrow(sd->status.guild_id, verb, typed.subject, [this, typed, verb](Outcome) { finish(typed, verb); });
      return 0;
    });
  }

  struct Typed {
    const char* name;
    AtCommandFunc original;
    std::string command;
    std::string text;
    std::uint32_t subject;
    std::uint32_t typist;
  };

  void finish(const Typed& typed, Verb verb) {
    map_session_data* sd = map_charid2sd(typed.subject);
    if (sd == nullptr) return;
    const map_session_data* typist = map_charid2sd(typed.typist);
    const int32 fd = typist != nullptr ? typist->fd : 0;
    if (!must_wait(sd)) {
      if (typed.original(fd, sd, typed.command.c_str(), typed.text.c_str()) == 0) return;
    } else if (verb == Verb::open) {
      clif_displaymessage(fd, msg_txt(sd, GuildStorages::already_open_message));
    } else {
      report_failure(typed.name, sd->status.guild_id);
    }
    char line[CHAT_SIZE_MAX];
    snprintf(line, sizeof line, msg_txt(sd, command_failed_message), typed.command.c_str());
    clif_displaymessage(fd, line);
  }

  /// Another shard's call cannot wait while it runs, so it starts only when the storage is here.
  bool postpones(const RelayMessage& message) {
    const Call call = Call::decode(Reader(message.body));
    for (const Access& access : accesses) {
      if (call.command != access.name || access.player >= call.arguments.size()) continue;
      const map_session_data* sd = player(access, call.arguments[access.player].number);
      if (!must_wait(sd)) return false;
      const auto resume = [this, message](Outcome outcome) {
        if (outcome != Outcome::late || !postpones(message)) context.relay.resume(message);
      };
      storages_.borrow(sd->status.guild_id, Verb::use, sd->status.char_id, resume);
      return true;
    }
    return false;
  }

  GuildStorages& storages_;
};

}  // namespace mesh
