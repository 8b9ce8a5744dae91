// What scripts have changed about a player's appearance for the length of a login.
#pragma once

#include "../access/context.hpp"

namespace mesh {

class SessionLook {
 public:
  static Writer encode(map_session_data& sd) {
    Writer value;
    value.integer(top, sd.setlook_head_top).integer(middle, sd.setlook_head_mid);
    value.integer(bottom, sd.setlook_head_bottom).integer(robe, sd.setlook_robe);
    value.text(title, sd.ud.title).number(job, changed_job(sd));
    const auto& effects = hat_effects_of(sd);
    for (std::size_t index = 0; index < effects.size() && index < most_effects; ++index) {
      value.message(effect, Writer().integer(1, effects[index]));
    }
    return value;
  }

  /// The job of `changebase`, or 0. Disguises and costumes bring their own sprites.
  static int32 changed_job(const map_session_data& sd) {
    const int32 shown = first_valid(
        sd.vd, [](auto& view) -> std::decay_t<decltype(+view.class_)> { return view.class_; },
        [](auto& view) { return view.look[LOOK_BASE]; });
    const bool is_changed = shown != sd.status.class_ && sd.disguise == 0 && (sd.sc.option & OPTION_COSTUME) == 0;
    return is_changed && pcdb_checkid(shown) ? shown + 1 : 0;
  }

  /// Throws `BadRecord`.
  explicit SessionLook(const Reader& value)
      : garments_{value.integer<int16>(top), value.integer<int16>(middle), value.integer<int16>(bottom),
                  value.integer<int16>(robe)},
        title_(value.text(title, NAME_LENGTH - 1)),
        job_(value.number<int16>(job) - 1) {
    for (const Reader& entry : value.messages(effect, most_effects)) effects_.push_back(entry.integer<int16>(1));
  }

  /// After the inventory has arrived, and before the player appears on the map.
  void apply(map_session_data& sd) const {
    std::tie(sd.setlook_head_top, sd.setlook_head_mid, sd.setlook_head_bottom, sd.setlook_robe) = garments_;
    safestrncpy(sd.ud.title, title_.c_str(), NAME_LENGTH);
    if (job_ >= 0 && pcdb_checkid(job_)) status_set_viewdata(&block(sd), job_);
    auto& effects = hat_effects_of(sd);
    for (const int16 id : effects_) {
      const bool is_known = id > HAT_EF_MIN && id < HAT_EF_MAX;
      if (is_known && std::count(effects.begin(), effects.end(), id) == 0) effects.push_back(id);
    }
  }

 private:
  enum Field : std::uint32_t { top = 1, middle, bottom, robe, title, job, effect };

  static constexpr std::size_t most_effects = 500;

  /// Older versions keep them in the player, and only for clients that can show them.
  static std::vector<int16>& hat_effects_of([[maybe_unused]] map_session_data& sd) {
#if PACKETVER_MAIN_NUM >= 20150507 || PACKETVER_RE_NUM >= 20150429 || defined(PACKETVER_ZERO)
    return *first_valid(
        sd, [](auto& player) -> std::decay_t<decltype(&player.hatEffects)> { return &player.hatEffects; },
        [](auto& player) { return &player.ud.hatEffects; });
#else
    static std::vector<int16> none;
    none.clear();
    return none;
#endif
  }

  std::tuple<int16, int16, int16, int16> garments_;
  std::string title_;
  int32 job_;
  std::vector<int16> effects_;
};

}  // namespace mesh
