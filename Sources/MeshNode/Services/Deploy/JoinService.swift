import Control
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Wire
import WorldData

/// Brings the records of a joined shard to the owner of its heir. That host asks the bridge, which asks `RecordExports`
/// at the shard's owner. The bridge passes on only what the two owners say.
final class JoinService: Service {
  private struct Wait {
    var download: RecordDownload
    var seconds: Int = 0
  }

  /// Seconds without a piece. A stopping map-server may wait 20 s for dialogues.
  private static let patience: Int = 30

  unowned let shell: Shell
  private var waits: [ShardJoin: Wait] = [:]

  init(_ shell: Shell) { self.shell = shell }

  /// A congested link drops questions and answers. After a silence, another owner may have other records.
  func tick(_ count: UInt64) {
    for (join, wait) in waits {
      waits[join]?.seconds += 1
      if wait.seconds % JoinService.patience == JoinService.patience - 1 { waits[join]?.download = download(for: join) }
    }
    askAll()
  }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.mapHost(.awaitsJoins)): askAll()
    case .rathena(.reply(.join, let bytes)): receive(bytes)
    case .rathena(.bridge(.request(.join, let host, let bytes))):
      guard let owners = owners(concerning: bytes), host == owners.heir else { return }
      gather(.rathena(.reply(topic: .records, to: owners.shard, bytes)))
    case .rathena(.bridge(.request(.records, let host, let bytes))):
      guard let owners = owners(concerning: bytes), host == owners.shard else { return }
      gather(.rathena(.reply(topic: .join, to: owners.heir, bytes)))
    default: break
    }
  }

  var warnings: [Warning] {
    waits.filter { $0.value.seconds >= JoinService.patience }.keys.sorted { $0.shard < $1.shard }.map { join in
      let reason = "the shard \(name(of: join.heir)) waits for the state of \(name(of: join.shard))"
      return Warning(
        .rollOutFailed, ["version": "\(join.version)", "reason": reason], subject: hostName(identity.host))
    }
  }

  private func owners(concerning bytes: [UInt8]) -> (shard: HostID, heir: HostID)? {
    guard let joins = activeWorld()?.world.joins, !joins.isEmpty,
      let piece = bytes.withUnsafeBytes({ try? RecordPiece($0) }),
      let join = joins.first(where: { $0.id == piece.shard && $0.version == piece.cut }),
      let shard = shell.roles.multiplexer?.owner(of: join.id),
      let heir = shell.roles.multiplexer?.owner(of: join.heirID)
    else { return nil }
    return (shard.host, heir.host)
  }

  /// The bridge has checked the sender, so this host's own id stands for it.
  private func download(for join: ShardJoin) -> RecordDownload {
    RecordDownload(cut: join.version, shard: join.shard, from: identity.host)
  }

  private func askAll() {
    let awaited: [ShardJoin] = shell.roles.awaitedJoins
    waits = Dictionary(awaited.map { ($0, waits[$0] ?? Wait(download: download(for: $0))) }) { $1 }
    awaited.forEach(advance)
  }

  private func receive(_ bytes: [UInt8]) {
    guard let piece = bytes.withUnsafeBytes({ try? RecordPiece($0) }),
      let join = waits.keys.first(where: { $0.shard == piece.shard }),
      waits[join]?.download.add(piece, from: identity.host) == true
    else { return }
    waits[join]?.seconds = 0
    advance(join)
  }

  private func advance(_ join: ShardJoin) {
    guard let download = waits[join]?.download else { return }
    if let question = download.question {
      gather(.rathena(.request(topic: .join, question.bytes)))
    } else if let records = download.bytes.withUnsafeBytes({ try? RecordList.records(in: $0) }) {
      gather(.rathena(.inherit(join, records)))
    }
  }
}
