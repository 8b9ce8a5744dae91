package import Control
package import EventLoop
import KeyStore
package import Wire

/// Where a store lies, in facts that a copy does not take along. Ownership rests on a store living once and never going back: a
/// copy would be a second voter in the same seat, and a backup one that has forgotten its votes.
package struct StorePlace: Equatable, Sendable {
  /// A machine has a few; a router may have dozens, of which these are enough to know it again.
  private static let cardLimit = 16
  static let sizeLimit = 16 + 8 * cardLimit

  /// Of the file with the store's id, which is written once.
  private var inode: UInt64
  private var created: UInt64
  /// Hardware addresses of the machine: the clone of a virtual one has the same files, and other addresses.
  private var cards: [UInt64]

  package init(_ file: File.Information, cards: [UInt64]) {
    (inode, created) = (file.inode, file.created)
    self.cards = Array(cards.prefix(StorePlace.cardLimit))
  }

  package init?(_ bytes: [UInt8]) {
    let numbers = StateBody.read(bytes) { reader throws(WireError) in
      var numbers = [try reader.u64(), try reader.u64()]
      while !reader.isAtEnd { numbers.append(try reader.u64()) }
      return numbers
    }
    guard let numbers else { return nil }
    (inode, created, cards) = (numbers[0], numbers[1], Array(numbers.dropFirst(2)))
  }

  package var bytes: [UInt8] {
    written(StorePlace.sizeLimit) { writer in
      for number in [inode, created] + cards { writer.u64(number) }
    }
  }

  /// Why this is not the place that it was; nil: as far as can be told, it is.
  package func difference(from earlier: StorePlace) -> String? {
    // Some file systems number their files anew at each mount.
    let isSameFile = created != 0 && earlier.created != 0 ? created == earlier.created : inode == earlier.inode
    if !isSameFile { return "its files are not the ones that the node wrote" }
    if !cards.isEmpty, !earlier.cards.isEmpty, !cards.contains(where: earlier.cards.contains) {
      return "this machine has none of the network cards of the last start"
    }
    return nil
  }

  /// Where the store of a data folder lies now.
  ///
  /// - Throws: M028 if that is not the earlier place.
  package static func checked(_ folder: String, against earlier: StorePlace?, cards: [UInt64]) throws(Fault)
    -> StorePlace
  {
    let file = StateFolder.path(of: .store, in: folder)
    let place: StorePlace
    do throws(UVError) {
      place = StorePlace(try Files.information(file), cards: cards)
    } catch {
      throw Fault(.cannotRead, ["file": file, "reason": error.message], at: file)
    }
    guard let reason = earlier.flatMap(place.difference) else { return place }
    throw Fault(
      .folderCopied, ["folder": folder], at: folder, evidence: [reason],
      notes: [
        "moved here after the node had stopped, and never to run at the old place again: rm "
          + StateFolder.path(of: .place, in: folder),
        "from a backup, and other hosts have replicas: mv \(folder)/\(StoreDisk.folderName) \(folder)/store.old",
        "to be one more host: it needs keys of its own, so remove the folders `keys` and `data` here, and join",
      ])
  }

  /// Throws M028 if the node would, and changes nothing. Missing and damaged files are left to the node.
  package static func refuseCopy(_ folder: String, of host: HostID) throws(Fault) {
    func content(of file: StateFile) -> [UInt8]? {
      try? PrivateFile.read(StateFolder.path(of: file, in: folder), limit: file.sizeLimit) {
        try? StateEnvelope.unwrap(file, of: host, $0)
      } ?? nil
    }
    guard PrivateFile.exists("\(folder)/\(StoreDisk.folderName)"), content(of: .store) != nil else { return }
    _ = try checked(folder, against: content(of: .place).flatMap { StorePlace($0) }, cards: cardsOfThisMachine())
  }

  /// The permanent addresses of this machine's network cards. None in a container, and under WSL, which draws one at each start.
  package static func cardsOfThisMachine() -> [UInt64] {
    func words(_ path: String) -> [Substring] {
      ProcFile.text(path)?.lowercased().split { !$0.isLetter && !$0.isNumber } ?? []
    }
    guard !words("/proc/sys/kernel/osrelease").contains("microsoft") else { return [] }
    return ((try? Files.list("/sys/class/net")) ?? []).compactMap { name in
      let card = "/sys/class/net/" + name
      guard (try? Files.information(card + "/device")) != nil, words(card + "/addr_assign_type") == ["0"] else {
        return nil
      }
      return UInt64(words(card + "/address").joined(), radix: 16)
    }
  }
}
