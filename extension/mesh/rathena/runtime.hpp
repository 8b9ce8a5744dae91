// The map-server's main loop under a node: standby, restore, checkpoints and the planned exit.
#pragma once

#include <malloc.h>
#include <unistd.h>

#include <csignal>

#include "../pure/scripts/start_up.hpp"
#include "access/client_holds.hpp"
#include "access/link.hpp"
#include "access/play_link.hpp"
#include "access/routine_timers.hpp"
#include "access/spare_sockets.hpp"
#include "access/wrap.hpp"
#include "modules.hpp"
#include "players/addresses.hpp"
#include "players/following_answers.hpp"
#include "players/player_prefetch.hpp"
#include "runs/script_runs.hpp"
#include "runs/start_up.hpp"

namespace mesh {

class Runtime : private Link::Listener {
 public:
  Runtime() : link_(*this), modules_([this](Frame& frame) { deliver(frame); }) {}

  /// Before databases and scripts are loaded.
  void install() {
    struct sigaction action{};
    action.sa_handler = &on_stop_signal;
    sigaction(SIGTERM, &action, nullptr);
    sigaction(SIGINT, &action, nullptr);
    for (auto& module : modules_) module->install();
    wrap_commands();
  }

  void configure() {
    for (auto& module : modules_) module->configure();
  }

  void before_start_up() {
    for (auto& module : modules_) module->before_start_up();
  }

  /// Replaces rAthena's loop, so that the extension acts only between a round of timers and a round of packets.
  [[noreturn]] void run() {
    connect_ = timer_function("check_connect_char_server");
    if (connect_ == nullptr) {
      ShowFatalError("athena-mesh: this rAthena has no timer check_connect_char_server, which the mesh needs.\n");
      exit(EXIT_FAILURE);
    }
    has_one_reload_function_ = is_same_at_command("reload", "reloadscript");
    frozen_at_ = gettick_nocache();
    for (auto& module : modules_) module->baseline();
    routine_timers_.find();
    context.at_command_wrappers.apply();
    malloc_trim(0);
    context.stage = Stage::standby;
    while ((!should_stop_ || plays_on()) && global_core->is_running()) {
      t_tick pause = playing() ? run_timers() : stand_by();
      if (!link_.is_open() && Link::has_new_connection()) attach();
      if (link_.is_open()) play_link_.connect(link_.login());
      serve_relay();
      bool has_more = before_commit();
      send_to_clients();
      const bool is_recorded = commit();
      link_.flush();
      // What a checkpoint writes would otherwise wait for the next round.
      send_to_clients();
      has_more |= play_link_.begin_round();
      // Nothing changes between two rounds.
      if (playing() && !(is_recorded && rests()))
        pause = std::clamp<t_tick>(next_checkpoint_ - gettick_nocache(), 1, pause);
      context.client_holds.serve(link_.outbox().waiting().empty() && !has_more ? pause : 1);
    }
    stop();
  }

 private:
  static constexpr t_tick checkpoint_interval = 100;
  static constexpr t_tick connect_interval = 1000;
  static constexpr t_tick report_interval = 10000;
  /// The char-server answers within milliseconds. If it is down, the game must go on without the castles.
  static constexpr t_tick longest_start_up = 2000;
  static constexpr std::chrono::microseconds slice{250};
  static constexpr std::chrono::microseconds slice_without_players{5000};
  /// The node kills a map-server that takes 10 s to stop.
  static constexpr std::chrono::seconds longest_exit{8};
  /// Before that, while a module asks for it.
  static constexpr t_tick longest_extra_play = 20000;
  /// Beyond this backlog, changes wait in the game, where later ones replace them.
  static constexpr std::size_t congested = 8 << 20;
  /// The protocol allows 64 MiB, and the records need up to 18 MiB of that.
  static constexpr std::size_t most_frame_bytes = 45 << 20;

  static void on_stop_signal(int) {
    if (!has_played_) _exit(EXIT_SUCCESS);
    should_stop_ = 1;
  }

  void wrap_commands() {
    wrap_at_commands({"mapexit"}, [](const AtCall&) {
      should_stop_ = 1;
      return 0;
    });
    wrap_at_commands({"reloadscript"}, [this](const AtCall& call) { return reload(call); });
    wrap_at_commands({"reload"}, [this](const AtCall& call) {
      return names_scripts(call.sd, call.text) ? reload(call) : call.run();
    });
  }

  /// Whether `@reload` with this text reloads the scripts.
  bool names_scripts(map_session_data* sd, const char* text) const {
    if (has_one_reload_function_) return begins_with(text, "scr");
    // The command accepts any part of a word, and no other word that it knows shares two letters with this one.
    const bool matches = strcasecmp(text, "script") == 0 || (strlen(text) >= 2 && strstr("script", text));
    return matches && pc_can_use_command(sd, "script", COMMAND_ATCOMMAND);
  }

  int32 reload(const AtCall& call) {
    for (auto& module : modules_) module->before_reload();
    const int32 result = call.run();
    for (auto& module : modules_) module->after_reload();
    return result;
  }

  /// rAthena would do this next. Doing it first lets a checkpoint see which clients were told of changes.
  void send_to_clients() {
#ifdef SEND_SHORTLIST
    send_shortlist_do_sends();
#else
    flush_fifos();
#endif
    play_link_.flush();
  }

  t_tick run_timers() {
    const t_tick now = gettick_nocache();
    for (Module* module : modules_.before_timers) module->before_timers(now);
    t_tick pause = do_timer(now);
    if (now >= next_checkpoint_) {
      routine_timers_.align(now, rests());
      pause = do_timer(now);
    }
    for (Module* module : modules_.after_timers) module->after_timers();
    return pause;
  }

  static bool rests() {
    return map_usercount() == 0 && gettick_nocache() >= context.awake_until && context.suspended_runs.is_empty() &&
           !context.relay.awaits_answers();
  }

  /// One round without timers. Returns how long to wait for packets.
  t_tick stand_by() {
    const t_tick now = gettick_nocache();
    if (now >= next_connect_) {
      next_connect_ = now + connect_interval;
      SpareSockets::offer_to([&] { connect_(INVALID_TIMER, now, 0, 0); });
    }
    if (context.stage == Stage::standby) return connect_interval;
    if (!can_checkpoint() || !has_shared_values(now) || !finish_start_up()) return checkpoint_interval;
    if (!questions_.all_answered() && now < start_up_deadline_) return checkpoint_interval;
    const auto is_prepared = [this](auto& module) { return module->prepare(*restoration_); };
    if (context.relay.has_hello() && !std::all_of(modules_.begin(), modules_.end(), is_prepared)) {
      return checkpoint_interval;
    }
    if (!questions_.all_answered()) report("Restored the state before the castles arrived from the char-server");
    finish_restore();
    return 1;
  }

  bool has_shared_values(t_tick now) const {
    if (context.relay.has_hello()) return context.shared_values.is_loaded();
    // A trial never says `hello`. A bridge says it before it answers a question.
    return questions_.all_answered() && (questions_.has_castles() || now >= start_up_deadline_);
  }

  /// Continues the start-up events that are suspended. Returns whether all have run.
  bool finish_start_up() {
    if (!context.start_up.is_known()) context.start_up.learn();
    if (context.suspended_runs.is_empty()) return true;
    postpone_timers();
    while (context.suspended_runs.resume()) context.script_runs.end_stopped();
    // They may ask for guilds.
    start_up_deadline_ = gettick_nocache() + longest_start_up;
    return context.suspended_runs.is_empty();
  }

  /// Moves all timers by the time spent frozen.
  void postpone_timers() {
    const t_tick now = gettick_nocache();
    const t_tick frozen = now - std::exchange(frozen_at_, now);
    if (frozen <= 0) return;
    postpone_all_timers(frozen);
    for (auto& module : modules_) module->postpone(frozen);
  }

  void attach() {
    link_.attach();
    context.relay.close();
    modules_.answers->forget_waiting();
    has_restore_ = false;
    held_entries_.clear();
    held_answers_.clear();
    if (context.stage == Stage::standby) context.records = {};
  }

  void on_message(const Message& message) override {
    if (message.kind == MessageKind::link) {
      // The bytes are in rAthena's read buffer, which modules may edit.
      Frame frame(reinterpret_cast<std::uint8_t*>(const_cast<char*>(message.payload.data())), message.payload.size());
      if (frame.command() == command::entry_accepted) modules_.answers->note_entry(frame.u32(4));
      receive(frame);
    } else if (message.kind == MessageKind::put) {
      if (context.stage == Stage::standby) context.records.load(message.key, message.payload);
    } else if (message.kind == MessageKind::restore) {
      begin_restore(static_cast<std::uint8_t>(message.payload.front()));
    } else if (message.kind == MessageKind::relay) {
      // The relay's queue would not keep an answer's place among the frames.
      const bool is_answer = !message.payload.empty() && static_cast<Topic>(message.payload.front()) == Topic::answer;
      if (is_answer) return modules_.answers->receive(message.payload);
      if (message.payload.empty() || static_cast<Topic>(message.payload.front()) != Topic::presence) keep_awake();
      context.relay.receive(message.payload);
      if (playing() && has_restore_) context.relay.dispatch();
    } else if (message.kind == MessageKind::address) {
      modules_.addresses->learn(read_little_endian(message.payload), read_little_endian(message.payload.substr(4)));
    }
  }

  void receive(Frame& frame) {
    const bool is_keepalive = frame.command() == command::user_count || frame.command() == command::keepalive_answer;
    if (!is_keepalive) keep_awake();
    if (!playing()) {
      if (frame.command() == command::entry_accepted) {
        const std::uint32_t account = frame.u32(4);
        if (chrif_search(account) != nullptr) held_entries_[account].assign(frame.data(), frame.data() + frame.size());
        return;
      }
      // The node takes a player for gone if the answer to a later ping comes before that player's next frame.
      const bool is_early_ping =
          frame.command() == command::user_count && !(held_entries_.empty() && held_answers_.empty());
      // A fork's bot has no entry frame to hold, and plays once it has its variables.
      if (is_early_ping || frame.command() == command::variables) {
        held_answers_.emplace_back(frame.data(), frame.data() + frame.size());
        return;
      }
      // Start-up events may start timers, which must not be moved by the time before them. Keepalives start none.
      if (!is_keepalive) postpone_timers();
      questions_.answered(frame);
    }
    Departures::note_answer(frame);
    deliver(frame);
  }

  void deliver(Frame& frame) {
    for (auto& module : modules_) module->before_frame(frame);
    link_.deliver(frame);
    for (auto& module : modules_) module->after_frame(frame);
  }

  void on_sent_frame(Frame& frame) override {
    if (!playing()) questions_.asked(frame);
    for (auto& module : modules_) module->sent_frame(frame);
    if (frame.size() == 0) return;
    if (playing() && frame.carries_value() && !can_checkpoint()) return hold(frame);
    needs_checkpoint_ |= frame.carries_value();
    if (frame.carries_value()) add_held_frames();
    add_frame(frame);
  }

  /// During a reconnection a frame with value must wait for the saves that belong to it.
  void hold(const Frame& frame) {
    held_bytes_ += frame.size();
    if (held_bytes_ > congested) return report("Dropped a frame: 8 MiB were waiting for the link to the node");
    held_frames_.emplace_back(frame.data(), frame.data() + frame.size());
  }

  void add_held_frames() {
    for (auto& bytes : std::exchange(held_frames_, {})) add_frame(Frame(bytes.data(), bytes.size()));
    held_bytes_ = 0;
  }

  void add_frame(const Frame& frame) {
    if (link_.outbox().batch_size() > most_frame_bytes) {
      report("Split a batch with more than 45 MiB of saves; a crash at this moment could keep only a part");
      link_.outbox().add(MessageKind::commit, std::string(1, '\0'));
    }
    link_.outbox().add(MessageKind::link, std::string_view(reinterpret_cast<const char*>(frame.data()), frame.size()));
    if (can_checkpoint()) FollowingAnswers::announce(frame);
  }

  void begin_restore(std::uint8_t flags) {
    has_restore_ = true;
    if (context.stage == Stage::standby) {
      postpone_timers();
      context.stage = Stage::restoring;
      start_up_deadline_ = gettick_nocache() + longest_start_up;
      restoration_.emplace(context.records, context.reports, (flags & 1) != 0, (flags & 2) != 0);
      run_phase(Phase::early);
      return;
    }
    replaces_all_ = true;
    if (playing()) send_restored(0, 0, {});
  }

  void run_phase(Phase phase) {
    const auto start = std::chrono::steady_clock::now();
    for (auto& module : modules_) module->restore(phase, *restoration_);
    restore_time_ += std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - start);
  }

  void finish_restore() {
    postpone_timers();
    for (const Phase phase : {Phase::variables, Phase::instances, Phase::maps, Phase::npcs, Phase::monsters,
                              Phase::items, Phase::scripts, Phase::players, Phase::done}) {
      run_phase(phase);
    }
    send_restored(restoration_->applied(), restoration_->dropped(), restore_time_);
    context.stage = Stage::playing;
    has_played_ = 1;
    keep_awake();
    context.relay.dispatch();
    for (auto& [account, bytes] : std::exchange(held_entries_, {})) receive_held(bytes);
    for (auto& bytes : std::exchange(held_answers_, {})) receive_held(bytes);
  }

  void receive_held(std::vector<std::uint8_t>& bytes) {
    Frame frame(bytes.data(), bytes.size());
    receive(frame);
  }

  void send_restored(std::uint32_t applied, std::uint32_t dropped, std::chrono::microseconds time) {
    link_.outbox().add(MessageKind::restored, little_endian(applied) + little_endian(dropped) +
                                                  little_endian(static_cast<std::uint32_t>(time.count())));
  }

  bool can_checkpoint() const { return has_restore_ && link_.is_open() && chrif_isconnected(); }

  void serve_relay() {
    if (!playing()) return;
    if (!link_.is_open()) context.relay.close();
    if (can_checkpoint()) context.relay.dispatch();
    context.relay.expire(gettick_nocache());
  }

  bool before_commit() {
    bool has_more = false;
    for (Module* module : modules_.before_commit) has_more |= module->before_commit();
    needs_checkpoint_ |= std::exchange(context.is_checkpoint_wanted, false) || context.relay.needs_checkpoint();
    return has_more;
  }

  /// Ends the batch, with a checkpoint if one is due or a frame needs it. Only the main loop writes to the socket, so
  /// the saves of rAthena's crash handler never leave the process. Returns whether it had a checkpoint.
  bool commit() {
    if (!link_.is_open()) return false;
    const t_tick now = gettick_nocache();
    const bool is_due = now >= next_checkpoint_;
    if (is_due) next_checkpoint_ = RoutineTimers::next_beat(now, checkpoint_interval);
    const bool is_regular = is_due && link_.outbox().waiting().size() < congested;
    if (!playing() || !can_checkpoint() || !(is_regular || needs_checkpoint_ || replaces_all_)) {
      end_batch(false);
      return false;
    }
    prefetch_players();
    if (is_regular && (now >= next_resting_scan_ || !rests())) {
      next_resting_scan_ = RoutineTimers::next_beat(now, RoutineTimers::rest_interval);
      const std::chrono::microseconds length = map_usercount() > 0 ? slice : slice_without_players;
      for (auto& module : modules_) module->scan(Budget(length));
    }
    checkpoint();
    end_batch(add_records());
    return true;
  }

  void checkpoint() {
    add_held_frames();
    if (replaces_all_) {
      for (auto& module : modules_) module->reconnected();
    }
    for (auto& module : modules_) module->checkpoint();
  }

  /// Returns whether the records replace all others.
  bool add_records() {
    const auto add = [&](const Key& key, const std::string* value) {
      keep_awake();
      link_.outbox().add(value ? MessageKind::put : MessageKind::erase, key.encoded(),
                         value ? std::string_view(*value) : std::string_view());
    };
    if (replaces_all_) {
      context.records.take_all(add);
    } else {
      context.records.take_changes(add);
    }
    return std::exchange(replaces_all_, false);
  }

  void end_batch(bool replaces_all) {
    needs_checkpoint_ = false;
    if (can_checkpoint()) context.relay.move_to(link_.outbox());
    if (context.stage >= Stage::playing && has_restore_) add_reports();
    if (link_.outbox().batch_size() == 0 && !replaces_all) return;
    link_.outbox().add(MessageKind::commit, std::string(1, replaces_all ? 1 : 0));
  }

  /// A lasting fault would repeat its warning with every scan.
  void add_reports() {
    const t_tick now = gettick_nocache();
    if (now < next_reports_ && playing()) return;
    if (now >= next_measure_) {
      next_measure_ = now + report_interval;
      context.records.measure(context.reports);
    }
    for (const std::string& line : context.reports.take(now)) {
      ShowWarning("athena-mesh: %s\n", line.c_str());
      link_.outbox().add(MessageKind::report, line);
      next_reports_ = now + report_interval;
    }
  }

  /// The node spares a stopping map-server for as long as it prints.
  bool plays_on() {
    const t_tick now = gettick_nocache();
    if (!stop_requested_at_) stop_requested_at_ = now;
    const auto wants = [](auto& module) { return module->wants_more_play(); };
    if (!playing() || !can_checkpoint() || now - *stop_requested_at_ >= longest_extra_play) return false;
    if (std::none_of(modules_.begin(), modules_.end(), wants)) return false;
    if (now >= next_extra_play_note_) {
      next_extra_play_note_ = now + 2000;
      ShowStatus("athena-mesh: the stop waits for scripts that are halfway.\n");
      fflush(stdout);
    }
    return true;
  }

  [[noreturn]] void stop() {
    if (playing()) {
      const Budget budget(longest_exit);
      await_modules();
      if (can_checkpoint()) seal();
      if (!can_checkpoint() || !link_.drain(budget)) ShowError("athena-mesh: the node did not get the final state.\n");
      if (const TimerFunc save_variables = timer_function("script_autosave_mapreg")) save_variables(0, gettick(), 0, 0);
      flush_fifos();
      play_link_.drain(budget);
      link_.finish(budget);
    }
    ShowStatus("athena-mesh: stopped without logging players out.\n");
    fflush(nullptr);
    _exit(EXIT_SUCCESS);
  }

  void await_modules() {
    const Budget budget{std::chrono::milliseconds(Departures::deadline)};
    const auto delays = [](auto& module) { return module->delays_exit(); };
    while (can_checkpoint() && std::any_of(modules_.begin(), modules_.end(), delays) && !budget.spent()) {
      serve_relay();
      before_commit();
      commit();
      link_.flush();
      link_.receive();
    }
  }

  void seal() {
    flush_fifos();
    checkpoint();
    for (auto& module : modules_) module->seal();
    context.stage = Stage::stopping;
    end_batch(add_records());
  }

  static inline volatile std::sig_atomic_t has_played_ = 0;
  static inline volatile std::sig_atomic_t should_stop_ = 0;

  Link link_;
  PlayLink play_link_;
  Modules modules_;
  RoutineTimers routine_timers_;
  TimerFunc connect_ = nullptr;
  t_tick frozen_at_ = 0;
  t_tick next_connect_ = 0;
  t_tick next_checkpoint_ = 0;
  t_tick next_resting_scan_ = 0;
  t_tick next_reports_ = 0;
  t_tick next_measure_ = 0;
  std::optional<t_tick> stop_requested_at_;
  t_tick next_extra_play_note_ = 0;

  StartUpQuestions questions_;
  t_tick start_up_deadline_ = 0;
  std::optional<Restoration> restoration_;
  std::chrono::microseconds restore_time_{0};
  /// Entries that the char-server accepted before the state was restored, by account.
  std::map<std::uint32_t, std::vector<std::uint8_t>> held_entries_;
  std::vector<std::vector<std::uint8_t>> held_answers_;

  /// Whether `restore` has arrived on this connection.
  bool has_restore_ = false;
  /// As in older versions, whose `@reload` looks only at the start of its text and checks no second permission.
  bool has_one_reload_function_ = false;
  bool replaces_all_ = false;
  bool needs_checkpoint_ = false;
  std::vector<std::vector<std::uint8_t>> held_frames_;
  std::size_t held_bytes_ = 0;
};

}  // namespace mesh
