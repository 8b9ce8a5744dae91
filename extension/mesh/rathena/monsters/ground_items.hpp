// Items on the ground. An item never changes, so its record is written once and erased once.
#pragma once

#include "../access/item_codec.hpp"
#include "../access/wrap.hpp"
#include "monster_tracker.hpp"

namespace mesh {

class GroundItems {
 public:
  /// Items come from monsters and go into them, so the tracker is told where to look.
  explicit GroundItems(MonsterTracker& monsters) : monsters_(monsters) {}

  void restore(Restoration& restoration) {
    // What a start-up event has dropped lay there for the earlier map-server too.
    if (restoration.has_earlier_state()) {
      for (flooritem_data* item : discover()) map_clearflooritem(&block(*item));
    }
    restoration.each(RecordType::ground_item, [this](const Key& key, const Reader& value) { create(key, value); });
    if (restoration.has_earlier_state()) discover();
  }

  void checkpoint() {
    for (std::size_t index = 0; index < items_.size();) {
      const Tracked& item = items_[index];
      if (still_lies(item)) {
        ++index;
        continue;
      }
      context.records.erase({RecordType::ground_item, item.map_name, item.name});
      monsters_.note_pickup(item.map, item.x, item.y);
      report_if_restored(item);
      std::swap(items_[index], items_.back());
      items_.pop_back();
    }
    for (const flooritem_data* item : discover()) add(*item);
  }

  /// The drops of a dead monster or a pet wait for a timer.
  static void drop_delayed(const char* name) {
    const TimerFunc drop = timer_function(name);
    if (drop == nullptr) return report(std::string("The latest drops may be lost: this rAthena has no timer ") + name);
    std::vector<std::pair<int32, TimerData>> waiting;
    each_timer([&](int32 id, const TimerData& timer) {
      if (timer.func == drop) waiting.emplace_back(id, timer);
    });
    for (const auto& [id, timer] : waiting) {
      delete_timer(id, drop);
      drop(id, gettick(), timer.id, timer.data);
    }
  }

 private:
  struct Field {
    enum : std::uint32_t { item = 1, x, y, cell_x, cell_y, end_time, dropper, first, second, third };
  };

  struct Tracked {
    int32 id;
    int32 timer;
    int16 map;
    int16 x;
    int16 y;
    std::string map_name;
    std::string name;
    /// Only of an item that an earlier map-server left: its encoding, and when it would vanish.
    std::string restored = {};
    t_tick end_tick = 0;
  };

  /// The firewall counts the item against the host that left it. It believes only class 0.
  static void report_if_restored(const Tracked& item) {
    if (item.restored.empty() || context.relay.trust_class() != 0 || gettick() >= item.end_tick) return;
    context.relay.send(Topic::restored_pickup, Destination::server(0), item.restored);
  }

  /// An item has its timer for as long as it exists, and the timer is much quicker to find.
  static bool still_lies(const Tracked& item) {
    const TimerData* timer = get_timer(item.timer);
    return timer != nullptr && timer->type != 0 && timer->func == map_clearflooritem_timer && timer->id == item.id;
  }

  /// rAthena hands out ids in a ring, so the ids since the last call reveal every new item.
  std::vector<flooritem_data*> discover() {
    std::vector<flooritem_data*> found;
    const int32 marker = map_get_new_object_id();
    if (marker == 0) return found;
    const auto after = [](int32 id) { return id + 1 < MAX_FLOORITEM ? id + 1 : MIN_FLOORITEM; };
    for (int32 id = after(last_marker_); id != marker; id = after(id)) {
      block_list* object = map_id2bl(id);
      if (object != nullptr && object->type == BL_ITEM) found.push_back(&object_at<flooritem_data>(*object));
    }
    // Only an item that outlives a whole round of the ring is found twice.
    if (marker < last_marker_) {
      survivors_.clear();
      for (const Tracked& item : items_) survivors_.emplace(item.id, item);
    }
    last_marker_ = marker;
    const auto is_survivor = [this](const flooritem_data* item) {
      const auto survivor = survivors_.find(block(*item).id);
      return survivor != survivors_.end() && still_lies(survivor->second);
    };
    found.erase(std::remove_if(found.begin(), found.end(), is_survivor), found.end());
    return found;
  }

  void add(const flooritem_data& item) {
    const block_list& place = block(item);
    Key key{RecordType::ground_item, place_of(place.m), ""};
    do {
      key.name = std::to_string(++last_serial_);
    } while (context.records.contains(key));
    context.records.put(key, encode(item));
    track(key, item);
    monsters_.note_activity(place.m);
  }

  void track(const Key& key, const flooritem_data& item) {
    const block_list& place = block(item);
    items_.push_back({place.id, item.cleartimer, place.m, place.x, place.y, key.map, key.name});
  }

  static Writer encode(const flooritem_data& item) {
    const std::int64_t end_time = timer_deadline(item.cleartimer);
    Writer value;
    value.message(Field::item, encode_item(item.item)).number(Field::x, block(item).x).number(Field::y, block(item).y);
    value.number(Field::cell_x, item.subx).number(Field::cell_y, item.suby);
    value.number(Field::end_time, end_time).number(Field::dropper, item.mob_id);
    // A loot right is a character and the time from the end of the right to the end of the item.
    const auto add_right = [&](std::uint32_t field, int32 character, t_tick until) {
      value.message(field, Writer().integer(1, character).integer(2, end_time - to_unix(until)));
    };
    add_right(Field::first, item.first_get_charid, item.first_get_tick);
    add_right(Field::second, item.second_get_charid, item.second_get_tick);
    add_right(Field::third, item.third_get_charid, item.third_get_tick);
    return value;
  }

  void create(const Key& key, const Reader& value) {
    const std::int64_t end_time = value.time(Field::end_time);
    if (end_time <= unix_now()) return context.records.erase(key);
    const map_data& map = require_place(key.map);
    struct item content = decode_item(value.message(Field::item));
    const auto x = value.number<int16>(Field::x, 0, map.xs - 1);
    const auto y = value.number<int16>(Field::y, 0, map.ys - 1);
    const auto cell_x = value.number<uint8>(Field::cell_x);
    const auto cell_y = value.number<uint8>(Field::cell_y);
    const auto dropper = value.number<uint16>(Field::dropper);
    const auto read_right = [&](std::uint32_t field) {
      const Reader right = value.message(field);
      return std::make_pair(right.integer<int32>(1), to_tick(end_time - right.integer(2, -longest_span, longest_span)));
    };
    const std::array rights{read_right(Field::first), read_right(Field::second), read_right(Field::third)};

    flooritem_data* created = put_on_ground(content, map.m, x, y, dropper);
    require(created != nullptr, "there is no free id or cell for an item");
    flooritem_data& item = *created;
    item.subx = cell_x;
    item.suby = cell_y;
    std::tie(item.first_get_charid, item.first_get_tick) = rights[0];
    std::tie(item.second_get_charid, item.second_get_tick) = rights[1];
    std::tie(item.third_get_charid, item.third_get_tick) = rights[2];
    delete_timer(item.cleartimer, map_clearflooritem_timer);
    item.cleartimer = add_timer(to_tick(end_time), map_clearflooritem_timer, block(item).id, 0);
    track(key, item);
    items_.back().restored = encode_item(content).bytes();
    items_.back().end_tick = get_timer(item.cleartimer)->tick;
  }

  /// rAthena's settings for lifetimes and loot rights are 32-bit milliseconds, and three rights add up.
  static constexpr std::int64_t longest_span = std::int64_t{1} << 34;

  MonsterTracker& monsters_;
  std::vector<Tracked> items_;
  std::unordered_map<int32, Tracked> survivors_;
  int32 last_marker_ = MIN_FLOORITEM - 1;
  std::uint64_t last_serial_ = 0;
};

}  // namespace mesh
