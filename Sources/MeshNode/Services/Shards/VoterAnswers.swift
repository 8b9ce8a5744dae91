import Control
import EventLoop
import Gossip
import Logging
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// The set of voters at the control socket and among the warnings.
final class VoterService: Service {
  unowned let shell: Shell

  init(_ shell: Shell) { self.shell = shell }

  var warnings: [Warning] { voterWarnings + singleVoterWarnings }

  private var at: Timestamp { Timestamp(nanoseconds: loop.now.wall) }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    request is VotersRequest ? .line(votersReply().line()) : nil
  }

  func votersReply() -> VotersReply {
    let set = shell.shards.voterSet
    let seats = set?.voters ?? []
    let isHere = { [identity] (host: HostID) in host == identity.host }
    var candidates = identity.roster.hosts.compactMap { host -> VotersReply.Candidate? in
      let known =
        isHere(host)
        ? shell.shards.store
        : shell.stewardship.seatReport(of: host, now: loop.now)?.store ?? seats.first { $0.host == host }?.store
      guard let store = known, store != 0 else { return nil }
      return VotersReply.Candidate(host: hostName(host), seat: WorldVoter(host: host, store: store).description)
    }
    if !candidates.contains(where: { $0.host.id == identity.host.description }) {
      candidates.append(
        VotersReply.Candidate(
          host: hostName(identity.host),
          seat: WorldVoter(host: identity.host, store: shell.shards.store).description))
    }
    return VotersReply(
      at: at, number: shell.shards.voterSetNumber,
      voters: seats.map { seat in
        VotersReply.Voter(
          host: hostName(seat.host), seat: WorldVoter(host: seat.host, store: seat.store).description,
          state: seatWord(seat, of: set?.number ?? 0))
      }, steward: shell.stewardship.stewardHost(seenBy: identity.host).map(hostName),
      waitsFor: seatWaitsFor, candidates: candidates)
  }

  private func seatWord(_ seat: VoterSeat, of number: UInt64) -> VotersReply.SeatWord {
    if seat.host == identity.host {
      return switch shell.shards.seat {
      case .voting, .opening: .voting
      case .copying, .rebuilding: .opening
      case .damaged, .otherStore, .none: .lost
      }
    }
    let state = shell.membership.status(of: seat.host)
    // Before this host has joined it knows nothing of the others.
    if state == nil, shell.joining.state != .member, shell.joining.state != .alone { return .unknown }
    guard state == .alive || state == .suspect else { return .away }
    guard let report = shell.stewardship.seatReport(of: seat.host, now: loop.now) else { return .unknown }
    if report.store != seat.store || report.votes == HostReport.neverVotes { return .lost }
    return report.votes == number ? .voting : .opening
  }

  private var seatWaitsFor: String? {
    switch shell.shards.seat {
    case .none, .voting: return nil
    case .opening: return "its disk"
    case .otherStore: return "the set names another data folder of this host; that seat is lost"
    case .damaged: return "its register is damaged; it never votes again with this data folder"
    case .copying(let hosts): return "the register of " + hosts.map(name(of:)).joined(separator: ", ")
    case .rebuilding(let open, let silent):
      return "the register is being rebuilt: \(Plural.of(open, "shard")) left"
        + (silent.isEmpty ? "" : "; no answer from " + silent.map(name(of:)).joined(separator: ", "))
    }
  }

  var suggestedVoters: [VotersReply.Candidate]? {
    shell.suggestedVoters?.map {
      VotersReply.Candidate(host: hostName($0.host), seat: WorldVoter(host: $0.host, store: $0.store).description)
    }
  }

  /// A mesh of one or two hosts can do nothing about it.
  private var singleVoterWarnings: [Warning] {
    guard let voters = shell.shards.voterSet?.voters, voters.count == 1, shell.membership.liveCount >= 3 else { return [] }
    let voter = voters[0].host
    let hosts = suggestedVoters?.map(\.host.shown) ?? [name(of: voter), "HOST", "HOST"]
    return [
      Warning(.singleVoter, ["host": name(of: voter), "hosts": hosts.joined(separator: " ")], subject: hostName(voter))
    ]
  }

  /// Voters of the set that do not vote, for `status`.
  private var voterWarnings: [Warning] {
    guard shell.worlds.store.active != nil else { return [] }
    let reply = votersReply()
    let missing = reply.missing
    guard !missing.isEmpty else { return [] }
    return [
      Warning(
        .votersIncomplete,
        [
          "count": "\(missing.count)", "all": Plural.of(reply.voters.count, "voter"), "number": "\(reply.number)",
          "names": missing.map(\.host.shown).joined(separator: ", "),
        ])
    ]
  }

  /// Takes the next set, when it is that and the operator has signed it; from here every host hears of it.
  func change(
    _ request: any ServiceRequest, for connection: ControlConnection, audit: @escaping (Change) -> Void
  ) throws(Fault) -> ControlAnswer? {
    guard let request = request as? AdoptVotersRequest else { return nil }
    let before = shell.shards.voterSetNumber
    command(.shards(.changeVoters(signed: request.signed)))
    let set = shell.shards.voterSet
    guard let set, set.number > before else {
      throw Fault(
        .votersRefused,
        ["reason": "it is damaged, not signed by an operator of this mesh, or does not follow set \(before)"])
    }
    let names = set.voters.map { name(of: $0.host) }.joined(separator: " ")
    tell(
      Announcement(
        name: .controlChange, level: .notice, subject: identity.host,
        text: "set \(set.number) of voters: \(names)" + (set.isRebuild ? "; the register is rebuilt" : "")))
    audit(Change(.done, target: "set \(set.number)", detail: names))
    return .line(votersReply().line())
  }
}
