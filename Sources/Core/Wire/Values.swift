/// The only identity of a host: the first 8 bytes (read big-endian, so that text and number sort alike) of
/// BLAKE2b-256("mesh-id/1" ‖ X25519 public key ‖ Ed25519 public key). Shown as 16 hexadecimal digits.
public struct HostID: Hashable, Comparable, Sendable, CustomStringConvertible, LosslessStringConvertible {
  public let rawValue: UInt64

  @inlinable public init(rawValue: UInt64) { self.rawValue = rawValue }

  /// Reads 16 hexadecimal digits; anything else is `nil`.
  public init?(_ text: String) {
    guard let bytes = [UInt8](hexadecimal: text), bytes.count == 8 else { return nil }
    rawValue = bytes.reduce(0) { $0 << 8 | UInt64($1) }
  }

  public var description: String { rawValue.paddedHex }

  @inlinable public static func < (left: HostID, right: HostID) -> Bool { left.rawValue < right.rawValue }
}

/// First 8 bytes of BLAKE2b-256 over the operator's public key and the network's name (little-endian on the wire).
public struct NetworkID: Hashable, Sendable, CustomStringConvertible {
  public let rawValue: UInt64

  @inlinable public init(rawValue: UInt64) { self.rawValue = rawValue }

  public var description: String { rawValue.paddedHex }
}

/// The time of one call into a core, given by the caller; a core has no clock of its own.
public struct Now: Hashable, Sendable {
  /// Nanoseconds of CLOCK_BOOTTIME: never steps, goes on during suspend. Deadlines, ages and rates use it.
  public var monotonic: UInt64
  /// Nanoseconds since 1970 UTC. Certificates, TAI64N labels and what people read use it; it may step.
  public var wall: UInt64

  @inlinable public init(monotonic: UInt64, wall: UInt64) {
    self.monotonic = monotonic
    self.wall = wall
  }

  /// Whole Unix seconds.
  @inlinable public var wallSeconds: UInt64 { wall / 1_000_000_000 }
}

/// Spans of time in the unit of `Now.monotonic`.
public enum Nanoseconds {
  @inlinable public static func milliseconds(_ count: UInt64) -> UInt64 { count * 1_000_000 }
  @inlinable public static func seconds(_ count: UInt64) -> UInt64 { count * 1_000_000_000 }
}

/// Roles that the operator's certificate gives a host. Unknown bits make a certificate invalid.
public struct Roles: OptionSet, Hashable, Sendable {
  public let rawValue: UInt8

  @inlinable public init(rawValue: UInt8) { self.rawValue = rawValue }

  public static let host = Roles(rawValue: 1)
  public static let bridge = Roles(rawValue: 2)
  public static let observer = Roles(rawValue: 4)
  public static let home = Roles(rawValue: 8)
  public static let door = Roles(rawValue: 16)
  public static let all: Roles = [.host, .bridge, .observer, .home, .door]

  /// Names in the order of their bits, as people write them.
  public static let names: [(name: String, role: Roles)] = [
    ("host", .host), ("bridge", .bridge), ("observer", .observer), ("home", .home), ("door", .door),
  ]
}
