// Gives this process the battle flags, drops and item data that the whole game has.
#pragma once

#include "../../pure/base/progress_notes.hpp"
#include "../../pure/world/data_change.hpp"
#include "../../pure/world/world_changes.hpp"
#include "../scripts/call_arguments.hpp"

namespace mesh {

/// Changes are made by rAthena's own commands. As in rAthena, only a command that reloads its database takes one back.
class GameData {
 public:
  using Kind = DataSubject::Kind;
  /// Encoded changes by name.
  using Changes = std::map<std::string, std::string>;

  explicit GameData(const WorldChanges& wanted) : wanted_(wanted) {}

  /// Call before these commands are wrapped.
  void install() { commands_ = local_commands({"addmonsterdrop", "delmonsterdrop", "setiteminfo", "setitemscript"}); }

  /// Call before anything changes a flag, and with `is_fresh` after the configuration was read again.
  void note_configuration(bool is_fresh = false) {
    if (is_fresh || !configured_) configured_ = battle_config;
  }

  std::int32_t configured_value(const std::string& flag) {
    note_configuration();
    std::swap(battle_config, *configured_);
    const std::int32_t value = battle_get_value(flag.c_str());
    std::swap(battle_config, *configured_);
    return value;
  }

  /// Whether the operator has configured another value since the change.
  bool is_outdated(const DataSubject& subject, const DataChange& change) {
    return change.configured && *change.configured != configured_value(subject.flag);
  }

  /// A command has given this process the value.
  void note(const std::string& name, const std::string& value) { set_or_erase(applied_, name, value); }

  Changes applied(const std::string& prefix) const {
    Changes found;
    for (auto it = applied_.lower_bound(prefix); it != applied_.end() && begins_with(it->first, prefix); ++it) {
      found.insert(*it);
    }
    return found;
  }

  std::string applied_value(const std::string& name) const {
    const auto found = applied_.find(name);
    return found != applied_.end() ? found->second : std::string();
  }

  /// A flag takes effect at once, and the rest in `catch_up`.
  void follow(const std::string& name) {
    const std::optional<DataSubject> subject = DataSubject::parse(name);
    if (!subject || wanted_.get(name) == applied_value(name)) return;
    if (subject->kind != Kind::flag) return void(outdated_.insert(name));
    note(name, wanted_.get(name));
    set_flags(applied(DataSubject::prefix_of(Kind::flag)));
  }

  /// Call outside scripts.
  void catch_up() {
    if (outdated_.empty()) return;
    const ProgressNotes notes;
    std::vector<Step> items, drops;
    bool reloads_items = false, reloads_monsters = false;
    for (const std::string& name : std::exchange(outdated_, {})) {
      if (wanted_.get(name) == applied_value(name)) continue;
      const std::optional<Step> before = step_of(name, applied_value(name)), step = step_of(name, wanted_.get(name));
      const Kind kind = DataSubject::parse(name)->kind;
      if (kind == Kind::rates || kind == Kind::drop) {
        reloads_monsters |= kind == Kind::rates || !step || (before && before->change.removes && !step->change.removes);
      } else {
        reloads_items |= !step;
      }
      if (step) (kind == Kind::drop ? drops : items).push_back(*step);
    }
    if (reloads_items) {
      itemdb_reload();
      items = start_again({Kind::item, Kind::item_script});
    }
    change_items(items);
    // An addition may have arrived before the removal that makes room for it.
    if (reloads_monsters || !change_drops(drops)) reload_monsters();
  }

  bool has_changes(Kind kind) const { return !wanted_.names(DataSubject::prefix_of(kind)).empty(); }

  /// Whether the monster database was loaded with other flags than the game has now.
  bool has_other_rates() const { return flags_of_rates() != applied(DataSubject::prefix_of(Kind::flag)); }

 private:
  struct Step {
    DataSubject subject;
    DataChange change;
  };

  static std::optional<Step> step_of(const std::string& name, const std::string& value) {
    const std::optional<DataSubject> subject = DataSubject::parse(name);
    if (!subject || value.empty()) return std::nullopt;
    std::optional<Step> step;
    try_or_report("Ignored the change '" + name + "'", [&] { step = Step{*subject, DataChange::decode(value)}; });
    return step;
  }

  /// After a reload: what is to be changed again.
  std::vector<Step> start_again(std::initializer_list<Kind> kinds) {
    std::vector<Step> steps;
    for (const Kind kind : kinds) {
      for (const auto& change : applied(DataSubject::prefix_of(kind))) applied_.erase(change.first);
      for (const std::string& name : wanted_.names(DataSubject::prefix_of(kind))) {
        if (const std::optional<Step> step = step_of(name, wanted_.get(name))) steps.push_back(*step);
      }
    }
    return steps;
  }

  void set_flags(const Changes& flags) {
    note_configuration();
    battle_config = *configured_;
    for (const auto& [name, value] : flags) {
      const std::optional<Step> step = step_of(name, value);
      if (!step || step->subject.kind != Kind::flag || is_outdated(step->subject, step->change)) continue;
      battle_set_value(step->subject.flag.c_str(), std::to_string(step->change.value).c_str());
    }
  }

  Changes flags_of_rates() const {
    const std::string name = DataSubject{Kind::rates}.name();
    const std::optional<Step> rates = step_of(name, wanted_.get(name));
    return rates ? rates->change.flags : Changes();
  }

  void reload_monsters() {
    const std::string name = DataSubject{Kind::rates}.name();
    set_flags(flags_of_rates());
    mob_reload();
    set_flags(applied(DataSubject::prefix_of(Kind::flag)));
    note(name, wanted_.get(name));
    if (!change_drops(start_again({Kind::drop}))) report("Did not add a drop: the monster has no room for it here");
  }

  /// Returns whether there was room for all.
  bool change_drops(std::vector<Step> steps) {
    const auto is_earlier = [](const Step& one, const Step& other) {
      return one.change.position < other.change.position;
    };
    std::stable_sort(steps.begin(), steps.end(), is_earlier);
    const auto exists = [](const DataSubject& drop) {
      return mob_db.exists(drop.first) && item_db.exists(drop.second);
    };
    for (const auto& [subject, change] : steps) {
      const std::optional<Step> before = step_of(subject.name(), applied_value(subject.name()));
      const bool keeps_position = before && change.value != 0 && before->change.position == change.position;
      if (change.removes && !keeps_position && exists(subject)) run("delmonsterdrop", {subject.first, subject.second});
    }
    bool has_room = true;
    for (const auto& [subject, change] : steps) {
      note(subject.name(), wanted_.get(subject.name()));
      if (!exists(subject)) report("Ignored the change '" + subject.name() + "': the monster or the item is unknown");
      if (change.value == 0 || !exists(subject)) continue;
      std::vector<std::int64_t> numbers{subject.first, subject.second, change.value, change.is_steal_protected};
      if (change.option_group != 0) numbers.push_back(change.option_group);
      has_room &= run("addmonsterdrop", numbers) != 0;
    }
    return has_room;
  }

  void change_items(std::vector<Step> steps) {
    // Other properties depend on the type, which has a low number.
    std::stable_sort(steps.begin(), steps.end(),
                     [](const Step& one, const Step& other) { return one.subject.second < other.subject.second; });
    for (const auto& [subject, change] : steps) {
      if (subject.kind == Kind::rates) continue;
      note(subject.name(), wanted_.get(subject.name()));
      if (!item_db.exists(subject.first)) {
        report("Ignored the change '" + subject.name() + "': the item is unknown");
      } else if (subject.kind == Kind::item) {
        run("setiteminfo", {subject.first, subject.second, change.value});
      } else {
        const Argument item = Argument::of(subject.first), slot = Argument::of(subject.second);
        run(Call{"setitemscript", {}, {item, Argument::of(change.script), slot}});
      }
    }
  }

  std::int64_t run(const char* command, const std::vector<std::int64_t>& numbers) const {
    Call call{command, {}, {}};
    for (const std::int64_t number : numbers) call.arguments.push_back(Argument::of(number));
    return run(call);
  }

  std::int64_t run(const Call& call) const {
    const auto command = commands_.find(call.command);
    if (command != commands_.end() && call.fits(command->second.signature)) {
      return command->second.run(call, block(*fake_nd).id).result.number;
    }
    report("Ignored a change: this rAthena has no such form of " + call.command);
    return 1;
  }

  const WorldChanges& wanted_;
  std::map<std::string, LocalCommand> commands_;
  std::optional<Battle_Config> configured_;
  Changes applied_;
  std::set<std::string> outdated_;
};

}  // namespace mesh
