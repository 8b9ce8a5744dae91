// The module that makes each instance known to all shards. It runs on the shard that created it.
#pragma once

#include "../scripts/scripts.hpp"
#include "instance_commands.hpp"

namespace mesh {

class SharedInstances : public Module {
 public:
  explicit SharedInstances(const Scripts& scripts) : own_(scripts.instances()) {}

  void install() override {
    commands_.install();
    relay.on(Topic::hello, [this](const RelayMessage&) { lists_.withdraw_all(); });
    relay.on(Topic::instance_list, [this](const RelayMessage& message) {
      lists_.receive(message);
      follow(true);
    });
    relay.on(Topic::ready, [this](const RelayMessage&) { follow(false); });
    // A call may name an instance that its script has just created.
    relay.before_sending([this](bool is_urgent) {
      commands_.send_assignments();
      mirrors_.pass_on_destruction();
      if (is_urgent && ids() != published_ids_) publish();
    });
  }

  void baseline() override { mirrors_.baseline(); }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase == Phase::done) lists_.restore(restoration);
  }

  void scan(const Budget&) override { follow(false); }
  void checkpoint() override { publish(); }

  void after_frame(const Frame& frame) override {
    if (frame.command() == command::party || frame.command() == command::guild) follow(false);
  }

 private:
  void follow(bool is_news) {
    if (playing() && relay.is_ready()) mirrors_.follow(lists_.credible(), is_news);
  }

  static std::uint64_t ids() {
    std::uint64_t sum = 0;
    for (const auto& instance : instances) sum += Fingerprint().add(instance.first).value();
    return sum;
  }

  void publish() {
    if (!other_shards.are_expected()) return;
    published_ids_ = ids();
    lists_.publish([this](int32 id, const s_instance_data& instance) {
      return InstanceOwner{own_.mode_of(id, instance), instance.owner_id};
    });
  }

  const Instances& own_;
  InstanceLists lists_;
  InstanceMirrors mirrors_{[](int32 id, const InstanceOwner& owner) {
    InstanceRequests::send(id, owner, {"instance_destroy", {}, {Argument::of(id)}});
  }};
  InstanceCommands commands_{mirrors_};
  std::uint64_t published_ids_ = 0;
};

}  // namespace mesh
