// The module that makes each instance known to all shards. It runs on the shard that created it.
#pragma once

#include "../maps/instances.hpp"
#include "../script_state/script_parts.hpp"
#include "instance_commands.hpp"

namespace mesh {

class SharedInstances : public Module {
 public:
  explicit SharedInstances(const ScriptParts& scripts) : scripts_(scripts) {}

  void install() override {
    commands_.install();
    context.relay.on(Topic::hello, [this](const RelayMessage&) { lists_.withdraw_all(); });
    context.relay.on(Topic::instance_list, [this](const RelayMessage& message) {
      lists_.receive(message);
      has_news_ = true;
      // The next scan sees the rest.
      if (message.trust_class == 0 || ++unchecked_lists_ <= most_unchecked_lists) follow();
    });
    context.relay.on(Topic::ready, [this](const RelayMessage&) {
      has_news_ = false;
      follow();
    });
    // A call may name an instance that its script has just created.
    context.relay.before_sending([this](bool is_urgent) {
      commands_.send_assignments();
      mirrors_.pass_on_destruction();
      if (is_urgent && ids() != published_ids_) publish();
    });
  }

  void baseline() override { mirrors_.baseline(); }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase == Phase::done) lists_.restore(restoration, scripts_.may_be_from_volunteer());
  }

  void scan(const Budget&) override {
    unchecked_lists_ = 0;
    follow();
  }

  void checkpoint() override { publish(); }

  void after_frame(const Frame& frame) override {
    if (frame.command() == command::party || frame.command() == command::guild) follow();
  }

 private:
  /// Between two scans.
  static constexpr int most_unchecked_lists = 4;

  void follow() {
    if (playing() && context.relay.is_ready()) mirrors_.follow(lists_.credible(), std::exchange(has_news_, false));
  }

  static std::uint64_t ids() {
    std::uint64_t sum = 0;
    for (const auto& instance : instances) sum += Fingerprint().add(instance.first).value();
    return sum;
  }

  void publish() {
    if (!context.other_shards.are_expected()) return;
    published_ids_ = ids();
    lists_.publish([this](int32 id, const s_instance_data& instance) {
      return InstanceOwner{scripts_.instances().mode_of(id, instance), instance.owner_id};
    });
  }

  const ScriptParts& scripts_;
  InstanceLists lists_;
  InstanceMirrors mirrors_{[](int32 id, const InstanceOwner& owner) {
    InstanceRequests::send(id, owner, {"instance_destroy", {}, {Argument::of(id)}});
  }};
  InstanceCommands commands_{mirrors_};
  std::uint64_t published_ids_ = 0;
  int unchecked_lists_ = 0;
  bool has_news_ = false;
};

}  // namespace mesh
