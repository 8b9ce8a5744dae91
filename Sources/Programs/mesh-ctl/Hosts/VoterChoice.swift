import Control
import MapShard
import Wire
import WorldData

/// The hosts that are to be the voters. `VotersSetCommand` explains the properties.
struct VoterChoice {
  let hosts: [String]
  var rebuild: Bool = false
  var gone: [String] = []

  func next(_ before: VotersReply, _ members: [MemberReport]) throws(Fault) -> VoterSetDescription {
    guard before.number > 0 else {
      throw Fault(.votersRefused, ["reason": "this host knows no set yet; the active world has the first one"])
    }
    let seats = try hosts.map { text throws(Fault) in try seat(text, before, members) }
    let previous = before.voters.compactMap { WorldVoter($0.seat) }.map { VoterSeat(host: $0.host, store: $0.store) }
    guard previous.count == before.voters.count else {
      throw Fault(.badReply, ["socket": "the node", "reason": "a seat is not host:store"])
    }
    let isGone = try gone.map { name throws(Fault) in try host(name, members) }
    let set = VoterSetDescription(
      number: before.number + 1, voters: seats, previous: previous, isRebuild: rebuild, gone: isGone)
    guard set.isWellFormed else { throw Fault(.votersRefused, ["reason": "a host is named twice"]) }
    guard rebuild || seats != previous else {
      throw Fault(.votersRefused, ["reason": "these are the voters already"])
    }
    if rebuild, before.hasMajority {
      throw Fault(
        .votersRefused,
        ["reason": "a majority of the voters may answer, and has the register: name the others without --rebuild"])
    }
    if !rebuild, !before.hasMajority {
      throw Fault(
        .votersRefused, ["reason": "no majority of the present voters can give the register to others"],
        evidence: before.missing.map { "\($0.host.shown): \($0.state.rawValue)" },
        notes: ["Start their nodes. Only if their data folders are lost for good: --rebuild."])
    }
    return set
  }

  private func seat(_ text: String, _ before: VotersReply, _ members: [MemberReport]) throws(Fault) -> VoterSeat {
    if let voter = WorldVoter(text) { return VoterSeat(host: voter.host, store: voter.store) }
    var found = before.candidates.filter { $0.host.id == text || $0.host.name == text }
    if found.count > 1 { found = found.filter { members.called(text).map(\.id).contains($0.host.id) } }
    guard found.count == 1, let voter = found.first.flatMap({ WorldVoter($0.seat) }) else {
      throw Fault(
        .hostUnknown, ["name": text.printable(limit: 40)],
        notes: [
          "The data folder of a voter must be known: ask a voter's node, or give HOST:STORE (mesh-ctl world show)."
        ])
    }
    return VoterSeat(host: voter.host, store: voter.store)
  }

  private func host(_ text: String, _ members: [MemberReport]) throws(Fault) -> HostID {
    let found = members.filter { $0.id == text || $0.name == text }
    guard found.count == 1, let host = found.first.flatMap({ HostID($0.id) }) ?? HostID(text) else {
      throw Fault(.hostUnknown, ["name": text.printable(limit: 40)])
    }
    return host
  }
}
