// A captcha that a player has yet to answer.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../access/context.hpp"
#include "session_source.hpp"

namespace mesh {

/// A volunteer must not get a player banned by inventing a captcha. Class 0 therefore shows a picture of its own, gives
/// all attempts again, and punishes neither silence nor a logout until the player has given a wrong answer.
class SessionCaptcha {
 public:
  static bool is_open(const map_session_data& sd) { return sd.macro_detect.cd != nullptr && sd.macro_detect.retry > 0; }

  /// A picture that a GM has uploaded may be on one shard only, so it is included if it fits into `room` bytes.
  static Writer encode(const map_session_data& sd, std::size_t room) {
    const s_captcha_data& captcha = *sd.macro_detect.cd;
    Writer value;
    value.number(checksum, checksum_of(captcha)).number(attempts, sd.macro_detect.retry);
    value.integer(reporter, sd.macro_detect.reporter_aid);
    if (!is_unconfirmed(sd)) value.number(deadline, timer_deadline(sd.macro_detect.timer));
    if (captcha.image_size > room) return value;
    return value.text(answer, captcha.captcha_answer).text(picture, {captcha.image_data, captcha.image_size});
  }

  /// For a player who crosses.
  static void stop(map_session_data& sd) {
    if (!is_open(sd)) return;
    if (sd.macro_detect.timer != INVALID_TIMER) delete_timer(sd.macro_detect.timer, pc_macro_detector_timeout);
    sd.macro_detect = {};
    sd.macro_detect.timer = INVALID_TIMER;
  }

  static void excuse_logout(map_session_data& sd) {
    if (is_open(sd) && is_unconfirmed(sd)) stop(sd);
  }

  /// Throws `BadRecord`.
  explicit SessionCaptcha(const Reader& value)
      : checksum_(value.number(checksum)),
        attempts_(value.number<int32>(attempts, 1)),
        reporter_(value.integer<int32>(reporter)),
        deadline_(value.time(deadline)),
        answer_(value.text(answer, sizeof s_captcha_data::captcha_answer - 1)),
        picture_(value.bytes(picture)) {
    require(picture_.size() <= CAPTCHA_BMP_SIZE, "a captcha's picture is too large");
  }

  void show(map_session_data& sd, SessionSource source) const {
    const bool is_confirmed = is_believed(source) || context.relay.trust_class() != 0;
    auto& open = sd.macro_detect;
    if (is_open(sd)) return;
    open.cd = choose(is_confirmed);
    if (open.cd == nullptr) {
      return report("Ended the captcha of " + std::string(sd.status.name) + ": captcha_db.yml has no picture");
    }
    const int32 all_attempts = std::max(battle_config.macro_detection_retry, 1);
    open.retry = is_confirmed ? std::min(attempts_, all_attempts) : all_attempts;
    open.reporter_aid = is_confirmed ? reporter_ : no_reporter;
    const t_tick limit = battle_config.macro_detection_timeout;
    const t_tick left = std::clamp<t_tick>(deadline_ - unix_now(), std::min(shortest_time, limit), limit);
    const t_tick end = gettick() + (is_confirmed && deadline_ != 0 ? left : limit + INT32_MAX);
    open.timer = add_timer(end, pc_macro_detector_timeout, block(sd).id, 0);
    sd.state.block_action |= PCBLOCK_ALL | PCBLOCK_IMMUNE;
    clif_macro_detector_request(sd);
  }

 private:
  enum Field : std::uint32_t { checksum = 1, attempts, reporter, deadline, answer, picture };

  static constexpr int32 no_reporter = -1;
  /// The player could not answer during the loading screen.
  static constexpr t_tick shortest_time = 15000;

  static std::uint64_t checksum_of(const s_captcha_data& captcha) {
    return Fingerprint().add_bytes(captcha.image_data, captcha.image_size).add_text(captcha.captcha_answer).value();
  }

  static bool is_unconfirmed(const map_session_data& sd) {
    const TimerData* timer = get_timer(sd.macro_detect.timer);
    return timer != nullptr && timer->tick - gettick() > t_tick{2} * battle_config.macro_detection_timeout;
  }

  std::shared_ptr<s_captcha_data> choose(bool is_confirmed) const {
    for (const auto& entry : captcha_db) {
      if (checksum_of(*entry.second) == checksum_) return entry.second;
    }
    if (!is_confirmed || picture_.empty()) return captcha_db.empty() ? nullptr : captcha_db.random();
    auto uploaded = std::make_shared<s_captcha_data>();
    uploaded->image_size = static_cast<uint16>(picture_.copy(uploaded->image_data, picture_.size()));
    safestrncpy(uploaded->captcha_answer, answer_.c_str(), sizeof uploaded->captcha_answer);
    return uploaded;
  }

  std::uint64_t checksum_;
  int32 attempts_;
  int32 reporter_;
  std::int64_t deadline_;
  std::string answer_;
  std::string picture_;
};

}  // namespace mesh
