import Backups
import Control
import Foundation
import MeshLab
import RathenaTree
import Testing

/// A folder with a small tree, and a place for its backups.
final class BackupBench {
  let folder: String
  var hasOperatorKey: Bool = false
  /// Nil, as in release 0.5.0.
  var origin: BackupOrigin?
  var isNodes: Bool = true
  /// Also the seconds of the last backup's time.
  var count: UInt64 = 0

  init() throws {
    folder = try Lab.scratchFolder()
    try shell("mkdir -p tree/conf tree/log tree/src/map/obj backups; echo one >tree/conf/a.txt")
  }

  deinit { Lab.removeScratch(folder) }

  var tree: String { folder + "/tree" }
  var parent: String { folder + "/backups" }
  var shelf: BackupShelf { BackupShelf(parent, network: "net", networkID: nil, installation: "ours", isNodes: isNodes) }
  var manifest: BackupManifest {
    var manifest = BackupManifest(
      network: "net", host: "home", at: Timestamp(seconds: 1_800_000_000 + count), settings: ["a.b_c": "\"d\""])
    manifest.origin = origin
    return manifest
  }

  @discardableResult
  func shell(_ script: String) throws -> String {
    let log = "\(folder)/shell-\(UInt64.random(in: 0 ... .max)).log"
    let process = try LabProcess(
      name: "sh", executable: "/usr/bin/env", arguments: ["-C", folder, "LC_ALL=C", "sh", "-ec", script], logPath: log)
    try #require(process.waitForEnding(within: 120) == .exited(0), "\(process.logTail())")
    return try String(contentsOfFile: log, encoding: .isoLatin1)
  }

  func makeBackup(keeping keep: BackupRetention? = nil, databases: ((BackupDraft) throws -> Void)? = nil) throws
    -> Backup
  {
    count += 1
    let draft = try BackupDraft(manifest, on: shelf)
    try draft.add(.tree(tree, without: [parent, tree + "/mesh"]), as: .tree)
    for part in [BackupPart.releases, .world, .mapState] { try draft.add([1, 2, 3], as: part) }
    if hasOperatorKey {
      try draft.add([4, 5, 6], as: .operatorKey)
      try draft.add(.entries(["conf"], of: tree), as: .records)
    } else {
      try draft.add([1, 2, 3], as: .records)
    }
    let entry = #"{"host":"h","port":1,"name":"d","was_on_this_machine":true,"accounts":[],"files":[]}"#
    if let databases {
      try databases(draft)
    } else {
      draft.manifest.databases = [try #require(JSONLine.decode(BackupManifest.Database.self, from: entry.utf8))]
    }
    return try draft.finish(keeping: keep)
  }
}

@Suite struct BackupFolderTests {
  private func reason(_ body: () throws -> Void) -> String {
    #expect(throws: Fault.self, performing: body)?.sentence ?? ""
  }

  @Test func aTreeComesBackWithLinkedFilesAndOddNamesButWithoutLogsAndObjects() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      try bench.shell(
        #"""
        mkdir scripts tree/mesh tree/empty; echo npc >scripts/n.txt; ln -s ../scripts tree/npc; ln -s nowhere tree/dangling
        echo k >"tree/$(printf '\260\241 x')"; echo d >tree/--help; printf '#!/bin/sh\n' >tree/map-server
        chmod 750 tree/map-server; touch tree/log/big tree/core.123 tree/src/map/obj/a.o tree/mesh/key tree/src/map/core.cpp
        """#)
      let backup = try bench.makeBackup()
      try bench.shell("rm -r scripts; mkdir new")
      try Archive.unpack(.tree, of: backup, into: bench.folder + "/new", log: bench.folder + "/log")
      #expect(
        try bench.shell("cd new; find . -type f -o -empty | sort; cat npc/n.txt; stat -c %a map-server")
          == "./--help\n./conf/a.txt\n./empty\n./log\n./map-server\n./npc/n.txt\n./src/map/core.cpp\n./src/map/obj\n"
          + "./\u{b0}\u{a1} x\nnpc\n750\n")
    }
  }

  @Test func oddEntriesDoNotStopABackup() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      try bench.shell("cd tree; mkdir -m 0 lost+found; ln -s self self; ln -s .. conf/up; mkfifo pipe")
      #expect(try bench.shell("tar -tf \(bench.makeBackup().path(of: .tree)) | grep -v /$") == "./conf/a.txt\n")
    }
  }

  /// Each tree has 100,000 bytes. Backups share one that has not changed, so it is freed only with the last of them.
  @Test(arguments: [([0, 1, 2, 3], 4, 2, 2), ([0], 1, 0, 4), ([0, 2], 2, 1, 2)])
  func theOldestBackupsMakeRoomButNeverInVain(changes: [Int], tooMany: UInt64, possible: UInt64, left: Int) async throws
  {
    try await onOwnThread {
      let bench = try BackupBench()
      let all = try (0..<4).map { number in
        bench.count += 86_400
        if changes.contains(number) { try bench.shell("head -c 100000 /dev/urandom >tree/large") }
        return try bench.makeBackup()
      }
      func used() -> UInt64 { UInt64((try? bench.shell("du -sb backups"))?.prefix(while: \.isNumber) ?? "") ?? 0 }
      let before = used()
      func makeRoom(for trees: UInt64) throws {
        try bench.shelf.makeRoom(for: bench.manifest, bytes: trees * 100_000, keeping: .byAge) { _ in
          DiskSpace(free: 1_000 + before - used(), total: 10_000)
        }
      }
      #expect(reason { try makeRoom(for: tooMany) }.contains("free, and needs"))
      #expect(Backup.all(in: bench.parent).count == 4)
      try makeRoom(for: possible)
      #expect(Backup.all(in: bench.parent).map(\.folder) == all.suffix(left).reversed().map(\.folder))
    }
  }

  /// Returns the file of each piece.
  private func fetch(_ start: BackupCopy, from source: BackupShelf) throws -> [String] {
    var (copy, files) = (start, [String]())
    while let piece = copy.wanted {
      files.append(piece.file)
      try copy.take(piece.read(from: [source], daily: nil))
    }
    return files
  }

  @Test(arguments: [
    ("printf x | dd of=$B/rathena.tar.gz conv=notrunc", ["manifest.json", "rathena.tar.gz"]),
    ("rm $B/rathena.tar.gz", ["manifest.json", "rathena.tar.gz"]),
    ("echo x >$B/manifest.json", ["manifest.json", "rathena.tar.gz"]),
    ("rm -r $B", ["manifest.json", "rathena.tar.gz"]),
  ])
  func anEarlierBackupIsRepairedFromACopy(damage: String, fetched: [String]) async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      let shelf = BackupShelf(bench.folder + "/copies", network: "net", networkID: nil)
      let backup = try bench.makeBackup()
      let folder = shelf.folder + backup.folder.dropFirst(bench.parent.count)
      _ = try fetch(BackupCopy(to: folder, beside: shelf, keeping: .byAge), from: bench.shelf)
      try bench.shell("echo two >tree/conf/a.txt")
      let later = try bench.makeBackup()
      try bench.shell("B=\(backup.folder); " + damage)
      #expect(try fetch(BackupCopy(to: backup.folder, beside: bench.shelf, keeping: nil), from: shelf) == fetched)
      #expect(Backup.all(in: bench.parent).map(\.folder) == [later.folder, backup.folder])
      for each in Backup.all(in: bench.parent) { try each.verify() }
    }
  }

  @Test func aHostServesOnlyListedFilesOfItsOwnBackups() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      let backup = try bench.makeBackup()
      let (name, sum) = ("net-2027-01-15-080001Z", try #require(backup.manifest["world"]).checksum)
      try bench.shell("cp -r \(backup.folder) \(bench.folder)/; echo x >\(backup.folder)/secret")
      func read(_ backup: String, _ file: String, _ checksum: String?, offset: UInt64 = 0) throws -> [UInt8]? {
        let fields = ["backup": backup, "file": file, "checksum": checksum].compactMapValues { $0 }
        let json = fields.map { "\"\($0)\":\"\($1)\"," }.joined() + "\"offset\":\(offset)"
        let piece = try #require(JSONLine.decode(BackupPiece.self, from: "{\(json)}".utf8))
        return try? piece.read(from: [bench.shelf], daily: nil)
      }
      #expect(try read(name, "world", sum) == backup.content(of: .world))
      #expect(try read(name, "world", "other") == nil)
      #expect(try read(name, "secret", nil) == nil)
      #expect(try read("../" + name, "world", sum) == nil)
      #expect(try read(name, "world", sum, offset: .max) == nil)
    }
  }

  @Test func noBackupIsRestoredUnderAnEmptyMountPoint() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      try bench.shell("mkdir share")
      let folder = bench.folder + "/share/net-2027-01-15-080001Z"
      #expect(reason { _ = try BackupCopy(to: folder, beside: bench.shelf, keeping: nil) }.contains("not be mounted"))
      #expect(try bench.shell("ls share") == "")
    }
  }

  @Test func aCopyFetchesOnlyWhatIsNewAndIsReadBack() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      try bench.shell("seq 100000 >tree/large")
      let shelf = BackupShelf(bench.folder + "/copies", network: "net", networkID: nil)
      func copy(_ backup: Backup) throws -> [String] {
        let folder = shelf.folder + backup.folder.dropFirst(bench.parent.count)
        return try fetch(BackupCopy(to: folder, beside: shelf, keeping: .days(2)), from: bench.shelf)
      }
      #expect(try copy(bench.makeBackup()).count { $0 == "rathena.tar.gz" } == 2)
      #expect(try copy(bench.makeBackup()) == ["manifest.json"])
      try bench.shell("echo two >tree/conf/a.txt")
      let damaged = try bench.makeBackup()
      try bench.shell("printf x | dd of=\(damaged.path(of: .tree)) conv=notrunc")
      #expect(reason { _ = try copy(damaged) }.hasSuffix("rathena.tar.gz has changed"))
      let last = try bench.makeBackup()
      _ = try copy(last)
      try bench.shell("printf x | dd of=copies/net-2027-01-15-080004Z/rathena.tar.gz conv=notrunc")
      #expect(try copy(last).contains("rathena.tar.gz"))
      #expect(try bench.shell("ls copies") == "net-2027-01-15-080001Z\nnet-2027-01-15-080004Z\n")
      try Backup.all(in: shelf.folder).first?.verify()
    }
  }

  @Test func twoBackupsInOneSecondBothStay() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      let first = try bench.makeBackup()
      bench.count -= 1
      #expect(try bench.makeBackup().folder == first.folder + "-2")
      #expect(Backup.all(in: bench.parent).count == 2)
    }
  }

  @Test func anUnchangedTreeIsSharedUnlessItsArchiveIsDamaged() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      func links(_ backup: Backup) throws -> String { try bench.shell("stat -c %h \(backup.path(of: .tree))") }
      _ = try bench.makeBackup()
      try bench.shell("echo line >>tree/log/map.log")
      let second = try bench.makeBackup()
      #expect(try links(second) == "2\n")
      try bench.shell("echo rot >>\(second.path(of: .tree))")
      let third = try bench.makeBackup()
      try third.verify()
      try bench.shell("echo two >tree/conf/a.txt")
      #expect(try links(third) == "1\n" && links(bench.makeBackup()) == "1\n")
    }
  }

  @Test func onlyThisNetworksOldestBackupsAreRemoved() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      let first = try bench.makeBackup()
      try bench.shell(
        "cp -r \(first.folder) backups/other; sed -i 's/\"net\"/\"other\"/' backups/other/manifest.json; "
          + "mkdir backups/photos backups/net.partial; touch backups/net.partial/left")
      for _ in 0..<2 {
        bench.count += 86_400
        _ = try bench.makeBackup(keeping: .days(2))
      }
      #expect(try bench.shell("ls backups") == "net-2027-01-16-080002Z\nnet-2027-01-17-080003Z\nother\nphotos\n")
    }
  }

  @Test func inANamedFolderOnlyTheSchedulesOwnBackupsExpire() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      bench.isNodes = false
      func make(_ installation: String, _ kind: BackupOrigin.Kind, keeping: BackupRetention? = nil) throws -> String {
        bench.origin = BackupOrigin(installation: installation, kind: kind)
        bench.count += 86_400
        return try bench.makeBackup(keeping: keeping).folder
      }
      func folders() -> Set<String> { Set(Backup.all(in: bench.parent).map(\.folder)) }
      let ofEarlierRelease = try bench.makeBackup().folder
      let others = try [make("restored", .scheduled), make("restored", .named), ofEarlierRelease]
      let (byHand, renamed) = try (make("ours", .named), make("ours", .scheduled))
      try bench.shell("mv \(renamed) \(renamed)-keep")
      let daily = try (0..<3).map { _ in try make("ours", .scheduled, keeping: .days(2)) }
      let lasting = Set(others + [renamed + "-keep"] + daily.suffix(2))
      #expect(folders() == lasting.union([byHand]))
      let later = try make("ours", .named, keeping: .newest(1))
      #expect(folders() == lasting.union([later]))
    }
  }

  @Test func theNodesFolderAgesAlsoWhenTheScheduleHasMoved() async throws {
    try await onOwnThread {
      let (own, named) = try (BackupBench(), BackupBench())
      _ = try own.makeBackup()
      for day in 40..<48 {
        #expect(own.shelf.managed.count == 1)
        named.count = UInt64(day) * 86_400
        try own.shelf.expire(by: .byAge, after: named.makeBackup(), besides: named.shelf.managed)
      }
      #expect(try own.shell("ls backups") == "" && named.shelf.managed.count == 8)
    }
  }

  @Test func anExtraBackupTakesNoRoomFromAnEarlierDay() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      let all = try [0, 86_400, 0, 0].map { (pause: UInt64) in
        bench.count += pause
        return try bench.makeBackup().folder
      }
      func makeRoom(for kind: BackupOrigin.Kind, freeing count: Int) throws {
        bench.origin = BackupOrigin(installation: "ours", kind: kind)
        try bench.shelf.makeRoom(for: bench.manifest, bytes: 1, keeping: .byAge) { _ in
          DiskSpace(free: bench.shelf.managed.count > all.count - count ? 0 : 1, total: 0)
        }
      }
      try makeRoom(for: .extra, freeing: 1)
      #expect(reason { try makeRoom(for: .extra, freeing: 2) }.contains("free, and needs"))
      #expect(bench.shelf.managed.map(\.folder) == [all[3], all[1], all[0]])
      try makeRoom(for: .scheduled, freeing: 2)
      #expect(bench.shelf.managed.map(\.folder) == [all[3], all[1]])
    }
  }

  @Test func aFullDiskIsNamedAsTheCause() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      let draft = try BackupDraft(bench.manifest, on: bench.shelf)
      try bench.shell("ln -s /dev/full backups/net.partial/rathena.tar.gz")
      let fault = try #require(#expect(throws: Fault.self) { try draft.add(.tree(bench.tree, without: []), as: .tree) })
      #expect(fault.sentence.hasPrefix("tar ") && draft.explain(fault).sentence.hasSuffix("backups is full"))
      var (silent, other) = (fault, fault)
      (silent.evidence, other.evidence) = ([], ["Access denied"])
      #expect(draft.explain(silent) { _ in DiskSpace(free: 9, total: 100) }.sentence.hasSuffix("backups is full"))
      #expect(draft.explain(silent) { _ in DiskSpace(free: 50, total: 100) } == silent)
      #expect(draft.explain(other) { _ in DiskSpace(free: 9, total: 100) } == other)
    }
  }

  @Test func aDamagedSharedFileIsFoundAndRepairedFromTheNextBackup() async throws {
    try await onOwnThread {
      let (bench, inspection) = (try BackupBench(), BackupInspection())
      try bench.shell("head -c 100000 /dev/urandom >tree/large")
      func look() -> [String: String] {
        (0..<12).map { _ in inspection.look(at: bench.shelf.managed, budget: 30_000) }.last ?? [:]
      }
      let (first, second) = try (bench.makeBackup(), bench.makeBackup())
      #expect(look() == [:])
      try bench.shell("printf rot | dd of=\(first.path(of: .tree)) bs=1 seek=90000 conv=notrunc")
      #expect(look() == [first.folder: "rathena.tar.gz has changed", second.folder: "rathena.tar.gz has changed"])
      // The new archive has other bytes, but the same files.
      try bench.shell("touch -d 2001-01-01 tree/conf")
      _ = try bench.makeBackup()
      #expect(look() == [:])
      for backup in bench.shelf.managed { try backup.verify() }
      try bench.shell("rm backups/*/map-state")
      #expect(look().values.count { $0 == "map-state is missing" } == 3)
    }
  }

  @Test func theOperatorKeyLeavesABackupThatStaysWhole() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      bench.hasOperatorKey = true
      try bench.shell("echo secret >tree/conf/book")
      let (first, second) = try (bench.makeBackup(), bench.makeBackup())
      let refusal = Fault(.backupFailed, ["reason": "no room"])
      #expect(throws: refusal) { try first.removeOperatorKey { _ throws(Fault) in throw refusal } }
      try Backup(at: first.folder).verify()
      try first.removeOperatorKey { _ = try? bench.shell("echo gone >\($0)/conf/book") }
      let cleaned = try Backup(at: first.folder)
      try cleaned.verify()
      try second.verify()
      #expect(try bench.shell("tar -xOf \(cleaned.path(of: .records)) | sort") == "gone\none\n")
      #expect(try !bench.shell("ls \(first.folder)").contains("key"))
      #expect(cleaned.reply.verdict.hasSuffix("; has no operator key\n"))

      // An interruption between the steps that replace the files.
      try bench.shell(
        "cd \(second.folder); mkdir without-key; cp \(first.folder)/manifest.json without-key; rm operator-key; "
          + "cp \(cleaned.path(of: .records)) .")
      try second.removeOperatorKey { _ throws(Fault) in throw refusal }
      try Backup(at: second.folder).verify()
    }
  }

  @Test func damageIsNamed() async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      let backup = try bench.makeBackup()
      #expect(backup.manifest.settings == ["a.b_c": "\"d\""])
      let cases = [
        ("printf abc >world", "world has changed"), ("printf a >world", "world has 1 bytes instead of 3"),
        ("rm world", "world is missing"), (#"sed -i 's,"world","../world",' manifest.json"#, "is damaged"),
        (#"sed -i 's/"format" : 1/"format" : 2/' manifest.json"#, "needs a later release"),
        ("rm manifest.json", "it has no manifest.json"),
      ]
      for (damage, expected) in cases {
        try bench.shell("cd \(backup.folder); \(damage)")
        #expect(reason { try Backup(at: backup.folder).verify() }.hasSuffix(expected), "\(damage)")
      }
    }
  }
}
