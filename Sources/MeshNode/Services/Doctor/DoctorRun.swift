import Control
import EventLoop
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// One `mesh-ctl doctor` at work: watches handshakes come and go for as long as it takes to tell, then answers.
final class DoctorRun {
  /// Handshakes to one peer that have to go unanswered before silence says something.
  static let handshakesWanted = 2
  /// How long an answer may take on a path that works.
  static let answerLimit: UInt64 = 1_200_000_000
  /// Handshakes come at least every 5.4 s while something waits; `mesh-ctl` waits for 20 s.
  static let limit: UInt64 = 13_000_000_000
  static let step: UInt64 = 250_000_000
  static let tcpLimit: UInt64 = 3_000_000_000
  /// Peers that are looked at.
  static let peerLimit = 8

  struct Peer {
    var name: String
    var known: KnownPeer
    var before: HelloLedger.Entry
    var tcp = PeerEvidence.TCP.notTried
  }

  let connection: ControlConnection
  let wanted: [DoctorCheck]
  let startedAt: UInt64
  var peers: [Peer]
  var surveys: [Survey] = []
  let packetsBefore: PacketCounters?
  private(set) var isCancelled = false
  private var streams: [EventLoop.Stream] = []

  init(_ connection: ControlConnection, wanted: [DoctorCheck], peers: [Peer], at monotonic: UInt64) {
    self.connection = connection
    self.wanted = wanted
    self.peers = peers
    startedAt = monotonic
    packetsBefore = PacketCounters()
  }

  /// Tries each peer once.
  func tryTCP(_ loop: Loop) {
    guard !isTryingTCP else { return }
    for index in peers.indices where peers[index].tcp == .notTried {
      do throws(UVError) {
        let stream = try loop.connect(to: peers[index].known.endpoint, within: DoctorRun.tcpLimit, client: self)
        stream.tag = UInt64(index)
        streams.append(stream)
      } catch {
        peers[index].tcp = .failed(error.message)
      }
    }
  }

  var isTryingTCP: Bool { !streams.isEmpty }

  func cancel() {
    isCancelled = true
    for stream in streams { stream.reset() }
  }
}

extension DoctorRun: StreamClient {
  func connected(_ stream: EventLoop.Stream) {
    peers[Int(stream.tag)].tcp = .accepted
    stream.reset()
  }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {}
  func ended(_ stream: EventLoop.Stream) { stream.reset() }

  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
    streams.removeAll { $0 === stream }
    guard let error, peers[Int(stream.tag)].tcp == .notTried else { return }
    peers[Int(stream.tag)].tcp =
      switch error {
      case .connectionRefused, .connectionReset: .refused
      case .timedOut: .silent
      default: .failed(error.message)
      }
  }
}

/// What the kernel counts of this network namespace's packets (/proc/net/snmp).
struct PacketCounters {
  var received: UInt64
  var delivered: UInt64

  init?() {
    guard let text = ProcFile.text("/proc/net/snmp"), let received = ProcText.counter("Ip", "InReceives", in: text),
      let delivered = ProcText.counter("Ip", "InDelivers", in: text),
      let forwarded = ProcText.counter("Ip", "ForwDatagrams", in: text)
    else { return nil }
    self.received = received
    // A machine with containers or a VPN hands packets on without delivering them.
    self.delivered = delivered &+ forwarded
  }

  /// Packets that came since `earlier` and were not handed on.
  func dropped(since earlier: PacketCounters) -> UInt64 {
    let received = received &- earlier.received
    let delivered = delivered &- earlier.delivered
    return received > delivered ? received - delivered : 0
  }
}
