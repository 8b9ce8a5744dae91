// Calls that OnInit and other start-up events make to other shards, which may start much earlier or later.
#pragma once

#include "../../pure/commands/call.hpp"
#include "../runs/start_up.hpp"

namespace mesh {

/// The caller publishes them. A receiver runs each one once, and again after its own `@reloadscript`.
class StartUpCalls {
 public:
  /// Returns whether this shard has the call's target. May throw `BadRecord`.
  using Runner = std::function<bool(const Call&, const RelayMessage&)>;

  void install(Runner runner) {
    runner_ = std::move(runner);
    for (const Topic topic : topics) {
      context.relay.on(topic, [this](const RelayMessage& message) {
        require(message.route == Route::shard, "start-up calls must be published");
        received_.erase({message.source, message.target});
        if (message.body.empty()) return;
        received_[{message.source, message.target}] = message;
        if (context.relay.is_ready()) run(message);
      });
    }
    context.relay.on(Topic::hello, [this](const RelayMessage&) { received_.clear(); });
    // By then the shared variables have arrived.
    context.relay.on(Topic::ready, [this](const RelayMessage&) { run_all(); });
  }

  void add(const Call& call, bool is_trusted) {
    std::vector<Writer>& chunks = chunks_[is_trusted];
    const Writer encoded = call.encode();
    if (chunks.empty() || chunks.back().size() + encoded.size() > chunk_size) chunks.emplace_back();
    chunks.back().message(1, encoded);
  }

  /// OnInit may use random numbers, so the calls of the shard's first map-server stand while their version lasts.
  void restore(Restoration& restoration) {
    std::map<std::string, std::pair<Topic, std::string>> earlier;
    for (const Key& key : context.records.keys_named(RecordType::world, published_prefix)) {
      restoration.one(key, [&](const Key&, const Reader& value) {
        if (value.number(1) == context.start_up.version()) {
          earlier[key.name] = {topics[value.flag(2)], std::string(value.bytes(3))};
        }
      });
    }
    if (earlier.empty()) return publish();
    for (const auto& [name, chunk] : earlier) context.relay.publish(chunk.first, name, chunk.second);
    chunks_ = {};
  }

  void after_reload() {
    for (const Key& key : context.records.keys_named(RecordType::world, done_prefix)) context.records.erase(key);
    publish();
    // The other shards reload as well, and publish what has changed.
    run_later(1000, [this] { run_all(); });
  }

  /// After a single file was loaded.
  void send_now() {
    for (const bool is_trusted : {false, true}) {
      for (const Writer& chunk : std::exchange(chunks_[is_trusted], {})) {
        for (const std::string_view call : Reader(chunk.bytes()).elements(1, chunk_size)) {
          context.relay.send(is_trusted ? Topic::trusted_call : Topic::call, Destination::all(), call);
        }
      }
    }
  }

 private:
  static constexpr Topic topics[] = {Topic::start_up_calls, Topic::trusted_start_up_calls};
  static constexpr std::size_t chunk_size = 30000;
  static constexpr std::size_t most_calls = 50000;
  static constexpr const char* published_prefix = "start-up calls\t";
  static constexpr const char* done_prefix = "start-up call done\t";

  void publish() {
    std::set<std::string> current;
    for (const bool is_trusted : {false, true}) {
      std::size_t number = 0;
      for (const Writer& chunk : std::exchange(chunks_[is_trusted], {})) {
        const std::string name = published_prefix + std::string(is_trusted ? "t" : "") + std::to_string(number++);
        context.records.put({RecordType::world, {}, name},
                            Writer().number(1, context.start_up.version()).flag(2, is_trusted).text(3, chunk.bytes()));
        context.relay.publish(topics[is_trusted], name, chunk.bytes());
        current.insert(name);
      }
    }
    for (const Key& key : context.records.keys_named(RecordType::world, published_prefix)) {
      if (current.count(key.name) > 0) continue;
      context.records.erase(key);
      context.relay.publish(topics[0], key.name, {});
    }
  }

  void run_all() {
    for (const auto& entry : std::map(received_)) {
      try_or_report("Dropped start-up calls of another shard", [&] { run(entry.second); });
    }
  }

  void run(const RelayMessage& message) {
    std::map<std::string, std::uint64_t> repetitions;
    for (const std::string_view bytes : Reader(message.body).elements(1, chunk_size)) {
      const Call call = Call::decode(Reader(bytes));
      // Each start of the caller draws another seed.
      const std::string same = call.seed != 0 ? without_seed(call) : std::string(bytes);
      const std::uint64_t digest = Fingerprint().add_text(same).add(++repetitions[same]).value();
      const Key key{RecordType::world, {}, done_prefix + std::to_string(digest)};
      if (context.records.contains(key)) continue;
      require(done_count_ < most_calls, "this map-server has run 50,000 start-up calls");
      if (!runner_(call, message)) continue;
      context.records.put(key, Writer().flag(1, true));
      ++done_count_;
    }
  }

  static std::string without_seed(Call call) {
    call.seed = 0;
    return call.encode().bytes();
  }

  Runner runner_;
  std::array<std::vector<Writer>, 2> chunks_;
  std::map<std::pair<std::uint32_t, std::string>, RelayMessage> received_;
  std::size_t done_count_ = 0;
};

}  // namespace mesh
