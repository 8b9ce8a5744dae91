package import Wire

package struct Published<Value: Sendable>: Sendable {
  package let host: HostID
  package let value: Value
  /// The wall clock when the key got a value after having none.
  package let since: UInt64
}

/// The values that this host has received, its own included.
struct ReceivedValues: Sendable {
  private struct Held: Sendable {
    let host: HostID
    let serial: Serial
    let value: any Publication
    let since: UInt64
    let until: Duration
  }

  /// By publisher and key. The publisher is nil for the bridge, because a new bridge replaces the old one's values.
  private var tables: [MessageSubject: [HostID?: [UInt64: Held]]] = [:]

  /// Returns false if the host has too many keys.
  mutating func store<Value: Publication>(
    _ value: Value, of envelope: Envelope, from host: HostID, _ view: MessengerView
  )
    -> Bool
  {
    let publisher: HostID? = Value.route == .fromBridge ? nil : host
    var table: [UInt64: Held] = tables[Value.subject]?[publisher]?.filter { $0.value.until > view.time } ?? [:]
    let known: Held? = table[value.key]
    if let known, known.host == host, envelope.serial.precedes(known.serial) { return true }
    guard known != nil || table.count < MessengerCore.keyLimit else { return false }
    table[value.key] = Held(
      host: host, serial: envelope.serial, value: value, since: known?.since ?? view.now.wall,
      until: view.time + min(value.life, .milliseconds(envelope.life)))
    tables[Value.subject, default: [:]][publisher] = table
    return true
  }

  func latest<Value: Publication>(_ type: Value.Type, at time: Duration) -> [Published<Value>] {
    let current: [Held] = (tables[Value.subject] ?? [:]).values.flatMap(\.values).filter { $0.until > time }
    return current.sorted { ($0.host, $0.value.key) < ($1.host, $1.value.key) }.compactMap { held in
      (held.value as? Value).map { Published(host: held.host, value: $0, since: held.since) }
    }
  }

  mutating func expire(at time: Duration) {
    tables = tables.mapValues { $0.mapValues { $0.filter { $0.value.until > time } }.filter { !$0.value.isEmpty } }
  }
}

/// The values that this host repeats until they expire. Nothing is acknowledged, because a door cannot send to the bridge.
struct SentValues: Sendable {
  private struct Entry: Sendable {
    let key: UInt64
    let envelope: Envelope
    let route: Route
    let destination: Destination
    let until: Duration
    var repetition: Repetition
  }

  /// The shortest is longer than a tick, so a value that is renewed in each tick is not also repeated.
  private static let pauses: ClosedRange<Duration> = .seconds(2) ... .seconds(30)

  private var entries: [Entry] = []

  mutating func remove<Value: Publication>(keyOf value: Value) {
    entries.removeAll { $0.envelope.subject == Value.subject.rawValue && $0.key == value.key }
  }

  /// Returns false if the subject has too many keys.
  mutating func add<Value: Publication>(
    _ value: Value, as envelope: Envelope, for destinations: [Destination], at time: Duration
  ) -> Bool {
    let keys: Set<UInt64> = Set(entries.lazy.filter { $0.envelope.subject == envelope.subject }.map(\.key))
    guard keys.union([value.key]).count <= MessengerCore.keyLimit else { return false }
    let pause: Duration = min(max(value.life / 2, SentValues.pauses.lowerBound), SentValues.pauses.upperBound)
    entries += destinations.map {
      Entry(
        key: value.key, envelope: envelope, route: Value.route, destination: $0, until: time + value.life,
        repetition: Repetition(pauses: pause...pause))
    }
    return true
  }

  mutating func linkBegan(to host: HostID) {
    for index in entries.indices { entries[index].repetition.linkBegan(to: host) }
  }

  mutating func takeDue(in view: MessengerView) -> [Parcel] {
    // If this host serves again, another bridge may have published newer values meanwhile.
    entries.removeAll { $0.until <= view.time || $0.route == .fromBridge && view.bridge != view.host }
    var parcels: [Parcel] = []
    for (index, entry) in entries.enumerated() {
      guard let host = view.receiver(at: entry.destination, by: entry.route),
        entries[index].repetition.isDue(to: host, at: view.time)
      else { continue }
      var envelope: Envelope = entry.envelope
      envelope.life = UInt32(min((entry.until - view.time) / .milliseconds(1), Double(UInt32.max)))
      parcels.append(Parcel(envelope: envelope, route: entry.route, host: host))
    }
    return parcels
  }
}
