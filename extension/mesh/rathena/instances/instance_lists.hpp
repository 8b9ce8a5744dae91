// Publishes this shard's instances, and keeps the lists of the other shards.
#pragma once

#include "../../pure/world/instance_list.hpp"
#include "../maps/far_instances.hpp"
#include "../scripts/other_shards.hpp"
#include "instance_owner.hpp"

namespace mesh {

/// A volunteer is believed about an owner's instance only if a member has been seen on its shard. Otherwise it could
/// keep any party from creating one.
class InstanceLists {
 public:
  struct Entry {
    const ListedInstance* instance;
    const InstanceList* list;
    /// The member who makes a volunteer's entry credible, or 0 if it needs none.
    std::uint32_t witness;
    bool is_trusted = false;
  };

  /// Throws `BadRecord`.
  void receive(const RelayMessage& message) {
    require(message.route == Route::shard, "a list of instances must be published");
    if (message.body.empty()) {
      const auto known = shards_.find(message.source);
      if (known != shards_.end()) known->second.deadline = gettick() + longest_outage;
      return;
    }
    InstanceList list = InstanceList::decode(Reader(message.body), IM_MAX - 1);
    if (find_map(list.gate) != nullptr) return;
    const bool is_trusted = message.trust_class == 0;
    require(is_trusted || !RemoteMaps::is_operators(list.gate), "it names a map of a class 0 host");
    if (!is_trusted) shorten(list);
    const auto is_listed = [&](const auto& instance) { return list.instances.count(instance.first) > 0; };
    erase_where(shards_, [&](auto& shard) {
      const InstanceList& old = shard.second.list;
      // After a join, the instances are listed under the heir's name.
      const bool is_taken_over = is_trusted && std::any_of(old.instances.begin(), old.instances.end(), is_listed);
      return shard.second.deadline && (old.shard == list.shard || is_taken_over);
    });
    shards_[message.source] = {std::move(list), is_trusted, std::nullopt};
  }

  /// A new bridge numbers the map-servers again, and gets their lists again.
  void withdraw_all() {
    for (auto& [source, shard] : std::exchange(shards_, {})) {
      if (!shard.deadline) shard.deadline = gettick() + longest_outage;
      shards_[--last_withdrawn_] = std::move(shard);
    }
  }

  /// A volunteer's record could name any witness.
  void restore(Restoration& restoration, bool is_screened) {
    if (is_screened) return context.records.erase(witnesses_key_);
    restoration.one(witnesses_key_, [this](const Key&, const Reader& value) {
      witnesses_ = InstanceList::decode(value, 0).witnesses;
      keep_witnesses_until_ = gettick() + longest_outage;
    });
  }

  /// The credible instances of other shards, by id. Valid until the next call of any method.
  std::map<int32, Entry> credible() {
    std::map<int32, Entry> found;
    erase_where(shards_, [&](auto& shard) {
      std::optional<t_tick>& deadline = shard.second.deadline;
      // A volunteer can prevent the withdrawal of its list.
      const bool may_linger = !deadline && !shard.second.is_trusted;
      if (may_linger && RemoteMaps::is_served_by_other(shard.second.list.gate, shard.first)) {
        deadline = gettick() + longest_outage;
      }
      return deadline && gettick() >= *deadline;
    });
    // Two instances must not have the same names for their maps. This shard and class 0 come first.
    std::set<int32> names;
    for (const auto& own : instances) {
      if (context.far_instances.count(own.first) == 0) names.insert(own.first % ids_in_names);
    }
    for (const auto& [source, shard] : shards_) {
      if (!shard.is_trusted) continue;
      for (const auto& [id, instance] : shard.list.instances) {
        found[id] = {&instance, &shard.list, 0, true};
        names.insert(id % ids_in_names);
      }
    }
    // Among volunteers, the instance that was known first stays.
    for (const bool takes_known : {true, false}) {
      for (const auto& [source, shard] : shards_) {
        if (shard.is_trusted) continue;
        Visitors visitors{source};
        for (const auto& [id, instance] : shard.list.instances) {
          const auto known = context.far_instances.find(id);
          if (takes_known != (known != context.far_instances.end() && known->second.gate == shard.list.gate)) continue;
          const std::uint32_t witness = instance.mode != IM_NONE ? witness_of(id, instance, visitors) : 0;
          if (instance.mode != IM_NONE && witness == 0) continue;
          if (names.insert(id % ids_in_names).second) found[id] = {&instance, &shard.list, witness};
        }
      }
    }
    record_witnesses(found);
    return found;
  }

  /// `owner_of` knows the owners that rAthena has not loaded yet.
  template <typename OwnerOf>
  void publish(OwnerOf owner_of) {
    if (gate_.empty()) std::tie(name_, gate_) = std::pair(OtherShards::own_map(), choose_gate());
    InstanceList list{name_, gate_, {}, {}, {}};
    for (const auto& [id, instance] : instances) {
      if (instance->map.empty()) continue;
      const InstanceOwner owner = owner_of(id, *instance);
      list.instances[id] = {instance->id, owner.mode, owner.id, static_cast<std::uint32_t>(instance->keep_limit),
                            static_cast<std::uint32_t>(instance->idle_limit)};
      for (const s_instance_map& copy : instance->map) list.templates[map_getmapdata(copy.src_m)->name] = copy.src_m;
    }
    if (context.relay.is_leader() && context.relay.trust_class() == 0) list.witnesses = witnesses_;
    context.relay.publish(Topic::instance_list, "instances", list.encoded());
  }

 private:
  /// The instances of a shard that is away still exist.
  static constexpr t_tick longest_outage = 5 * 60 * 1000;
  /// In a volunteer's list.
  static constexpr std::size_t most_unchecked = 250;
  static constexpr std::size_t most_ownerless = 8;

  struct Shard {
    InstanceList list;
    bool is_trusted = false;
    /// Set while the shard is away.
    std::optional<t_tick> deadline;
  };

  /// The players of one map-server.
  struct Visitors {
    std::uint32_t source;
    std::optional<std::multimap<InstanceOwner, std::uint32_t>> by_owner = {};

    /// A character, or 0.
    std::uint32_t member_of(const InstanceOwner& owner) {
      if (!by_owner) {
        by_owner.emplace();
        context.directory.each([this](const RemotePlayer& player) {
          if (player.server != source) return;
          for (const e_instance_mode mode : {IM_CHAR, IM_PARTY, IM_GUILD, IM_CLAN}) {
            const int32 id = InstanceOwner::id_for(mode, player);
            if (id != 0) by_owner->emplace(InstanceOwner{mode, id}, player.character);
          }
        });
      }
      const auto [first, last] = by_owner->equal_range(owner);
      const auto found = std::find_if(first, last, [&](const auto& entry) { return !owner.excludes(entry.second); });
      return found != last ? found->second : 0;
    }
  };

  /// Instances without an owner need no witness, so they have a limit of their own.
  static void shorten(InstanceList& list) {
    std::size_t count = 0, ownerless = 0;
    const std::size_t listed = list.instances.size();
    erase_where(list.instances, [&](auto& entry) {
      const bool fits = (entry.second.mode != IM_NONE || ++ownerless <= most_ownerless) && ++count <= most_unchecked;
      return !fits;
    });
    if (list.instances.size() < listed) report("Ignored instances of a volunteer: it lists more than its limit");
  }

  /// A client loads this map on its way. Every client has the towns and the oldest maps.
  static std::string choose_gate() {
    std::optional<std::tuple<bool, uint16, std::string>> best;
    for (const int16 id : context.own_maps) {
      map_data& candidate = *map_getmapdata(id);
      if (strchr(candidate.name, '@') != nullptr || OtherShards::is_template(id)) continue;
      const std::tuple<bool, uint16, std::string> rank{candidate.getMapFlag(MF_TOWN) == 0, candidate.index,
                                                       candidate.name};
      if (!best || rank < *best) best = rank;
    }
    return best ? std::get<2>(*best) : OtherShards::own_map();
  }

  std::uint32_t witness_of(int32 id, const ListedInstance& instance, Visitors& visitors) const {
    const InstanceOwner owner{static_cast<e_instance_mode>(instance.mode), instance.owner};
    const auto is_valid = [&](const std::map<int32, std::uint32_t>& known) {
      return known.count(id) > 0 && !owner.excludes(known.at(id));
    };
    if (is_valid(witnesses_)) return witnesses_.at(id);
    for (const auto& [number, shard] : shards_) {
      if (shard.is_trusted && is_valid(shard.list.witnesses)) return shard.list.witnesses.at(id);
    }
    if (const std::uint32_t member = visitors.member_of(owner)) return member;
    // The witness has left the group since.
    return owner.instance() == id && witnesses_.count(id) > 0 ? witnesses_.at(id) : 0;
  }

  void record_witnesses(const std::map<int32, Entry>& found) {
    InstanceList list;
    // After a restore, the lists of shards that are away are still to come.
    if (gettick() < keep_witnesses_until_) list.witnesses = witnesses_;
    for (const auto& [id, entry] : found) {
      if (entry.witness != 0) list.witnesses[id] = entry.witness;
    }
    if (list.witnesses == witnesses_) return;
    witnesses_ = list.witnesses;
    witnesses_.empty() ? context.records.erase(witnesses_key_)
                       : void(context.records.put(witnesses_key_, list.encoded()));
  }

  const Key witnesses_key_{RecordType::world, {}, "instance witnesses"};
  /// By source.
  std::map<std::uint32_t, Shard> shards_;
  /// Counts down from numbers that no map-server has.
  std::uint32_t last_withdrawn_ = 0;
  std::map<int32, std::uint32_t> witnesses_;
  t_tick keep_witnesses_until_ = 0;
  std::string name_;
  std::string gate_;
};

}  // namespace mesh
