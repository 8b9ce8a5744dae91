import Configuration
import Control
import Database
import Foundation
import HomeFailover
import HomeHost
import KeyStore
import MeshLab
import ProcessLaunch
import Synchronization
import TestTier
import Testing
import Wire

/// Stands in for the three nodes: it passes the packets on, and keeps each host's status.
private final class Relay: Sendable {
  let sockets = Mutex([HostID: Int32]())
  let statuses = Mutex([HostID: HomeStatus]())

  func send(_ order: HomeOrder, to host: HostID) {
    let bytes = SizedFrames.framed(order.bytes)
    sockets.withLock { if let socket = $0[host] { _ = Glibc.send(socket, bytes, bytes.count, Int32(MSG_NOSIGNAL)) } }
  }

  func serve(_ host: HostID, on socket: Int32) {
    sockets.withLock { $0[host] = socket }
    Thread.detachNewThread { [self] in
      var (frames, buffer) = (SizedFrames(limit: HomeOrder.sizeLimit), [UInt8](repeating: 0, count: 1 << 16))
      while case let count = read(socket, &buffer, buffer.count), count > 0 {
        for frame in (try? frames.append(buffer[..<count])) ?? [] {
          switch try? HomeNote(frame) {
          case .packet(let peer, let bytes): send(.packet(from: host, bytes), to: peer)
          case .status(let json): statuses.withLock { $0[host] = JSONLine.decode(HomeStatus.self, from: json) }
          default: break
          }
        }
      }
      sockets.withLock { if $0[host] == socket { $0[host] = nil } }
      close(socket)
    }
  }
}

@Suite("Three mesh-home processes with real MariaDB servers", .serialized, .hasDeadlines)
final class HomeProgramTests {
  private let folder: String
  private let hosts = (1...3).map { HostID(rawValue: $0) }
  private let relay = Relay()
  private let charter: HomeCharter
  private let firstPort: UInt16
  private var processes: [Int: Int32] = [:]

  init() throws {
    folder = try Lab.scratchFolder()
    firstPort = UInt16(9_000 + 30 * Int.random(in: 0..<30))
    charter = HomeCharter(
      database: 1, stamp: 2, hosts: hosts.map { HostName(id: $0.description, name: nil) }, password: "secret",
      linkPassword: "link", charPort: 6_121, serverOptions: ["--innodb_buffer_pool_size=32M"], runsEvents: false)
    for number in 0..<3 { try install(number) }
    try server(0).create { () throws(Fault) in
      try server(0).folder.run(
        #"mariadb --defaults-file=own.cnf -e "$1""#,
        ["CREATE DATABASE ragnarok; USE ragnarok; CREATE TABLE login (account_id INT); CREATE TABLE notes (number INT)"]
      )
    }
  }

  deinit {
    for number in processes.keys { crash(number) }
    Lab.removeScratch(folder)
  }

  private func server(_ number: Int) -> ReplicaServer {
    let ports = HomePorts(first: firstPort + UInt16(10 * number))
    return ReplicaServer(HomeFolder(dataFolder: "\(folder)/\(number)/data"), charter, ports: ports, host: hosts[number])
  }

  /// The servers never become ready. All trees' files have the same sizes and times, so that no copy replaces them.
  private func install(_ number: Int) throws {
    let (root, port) = ("\(folder)/\(number)", server(number).ports.database)
    let program = "#!/bin/sh\n[ \"$1\" = --version ] || exec sleep 600\n"
    let inter = ["login_server", "char_server"].map { "\($0)_ip: 127.0.0.1\n\($0)_port: \(port)\n\($0)_db: ragnarok\n" }
    let files = [
      "tree/login-server": program, "tree/char-server": program, "tree/conf/inter_athena.conf": inter.joined(),
      "tree/conf/login_athena.conf": "import: conf/inter_athena.conf\nbind_ip: 127.0.0.1\nlogin_port: \(port + 9)\n",
      "tree/conf/char_athena.conf": "", "tree/conf/map_athena.conf": "", "tree/log/old.log": "",
      "keys/identity": "\(number)",
      "data/firewall/incidents.log": String(repeating: "x", count: 3 - number),
    ]
    for (path, text) in files {
      let file = URL(fileURLWithPath: "\(root)/\(path)")
      try FileManager.default.createDirectory(
        at: file.deletingLastPathComponent(), withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
      try text.write(to: file, atomically: false, encoding: .utf8)
      try FileManager.default.setAttributes(
        [.posixPermissions: 0o700, .modificationDate: Date(timeIntervalSince1970: 1e9)], ofItemAtPath: file.path)
    }
    try server(number).folder.store(charter)
  }

  private func start(_ number: Int, isDatabaseOnly: Bool = false) throws {
    var pair: [Int32] = [-1, -1]
    try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &pair) == 0)
    let programs = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent().path
    let root = "\(folder)/\(number)"
    var launch = Launch([
      programs + "/mesh-home", "--host=\(hosts[number])", "--dir=\(root)", "--data=\(root)/data", "--keys=\(root)/keys",
      isDatabaseOnly ? "--database-only" : "--rathena=\(root)/tree", "--first-port=\(server(number).ports.database)",
    ])
    launch.input = .descriptor(pair[1])
    processes[number] = try launch.start()
    close(pair[1])
    relay.serve(hosts[number], on: pair[0])
  }

  private func crash(_ number: Int) {
    guard let process = processes.removeValue(forKey: number) else { return }
    kill(process, SIGKILL)
    waitpid(process, nil, 0)
  }

  /// As a node does.
  private func stop(_ number: Int) throws {
    shutdown(try #require(relay.sockets.withLock { $0[hosts[number]] }), Int32(SHUT_WR))
    if let process = processes.removeValue(forKey: number) { waitpid(process, nil, 0) }
    try #require(LabClock.wait(upTo: 60) { relay.sockets.withLock { $0[hosts[number]] == nil } })
    relay.statuses.withLock { $0[hosts[number]] = nil }
  }

  private func awaitRoles(_ roles: [HomeStatus.Role], seenBy number: Int) throws {
    func status() -> HomeStatus? { relay.statuses.withLock { $0[hosts[number]] } }
    try #require(LabClock.wait(upTo: 240) { status()?.hosts.map(\.role) == roles }, "\(relay.statuses.withLock { $0 })")
  }

  private func connect(to port: UInt16, answerSeconds: UInt32 = 60) throws -> MariaDBConnection {
    try Array(charter.password.utf8).withUnsafeBytes {
      try MariaDBConnection(
        MariaDBServer(host: "127.0.0.1", port: port, database: "ragnarok", user: "mesh-admin"), password: $0,
        answerSeconds: answerSeconds)
    }
  }

  /// The greeting waits for the gate too, which on a busy machine can take longer than a client waits.
  private func connect(through number: Int, answerSeconds: UInt32 = 60) throws -> MariaDBConnection {
    var connection: MariaDBConnection?
    _ = LabClock.wait(upTo: 120) {
      connection = connection ?? (try? connect(to: server(number).ports.sqlDoor, answerSeconds: answerSeconds))
      return connection != nil
    }
    return try #require(connection)
  }

  private func run(_ statement: String, through number: Int) throws {
    let connection = try connect(through: number)
    defer { connection.close() }
    try connection.execute(statement)
  }

  private func rows(_ query: String, at number: Int) -> [String] {
    guard let connection = try? connect(to: server(number).ports.database) else { return [] }
    defer { connection.close() }
    return ((try? connection.rows(query)) ?? []).compactMap { $0[0] }
  }

  private func notes(at number: Int) -> [String] { rows("SELECT number FROM notes ORDER BY number", at: number) }

  /// A client that has connected, and ends with 0 at the first byte that it gets.
  private func awaitGreeting(at port: UInt16, asOtherUser: Bool = false) throws -> LabProcess {
    let script = "until exec 3<>/dev/tcp/127.0.0.1/\(port); do sleep 0.1; done; echo joined; read -rN1 <&3"
    let client = try LabProcess(
      name: "client", executable: "/usr/bin/setpriv",
      arguments: (asOtherUser ? ["--reuid=65534"] : []) + ["bash", "-c", script], logPath: "\(folder)/client-\(port)")
    try #require(LabClock.wait(upTo: 60) { client.logTail().contains("joined") })
    return client
  }

  private func createEvents() throws {
    func event(_ name: String, _ schedule: String) -> String {
      "CREATE DEFINER = site@localhost EVENT \(name) ON SCHEDULE \(schedule) DO INSERT INTO runs VALUES ('\(name)', @@server_id)"
    }
    let statements = [
      "CREATE TABLE runs (name TEXT, host BIGINT)", "GRANT ALL ON ragnarok.* TO site@localhost IDENTIFIED BY 'site'",
      "SET GLOBAL event_scheduler = ON", event("often", "EVERY 1 SECOND"), event("paused", "EVERY 1 SECOND DISABLE"),
      event("daily", "EVERY 1 DAY STARTS NOW() + INTERVAL 1 HOUR"),
      "ALTER DEFINER = site@localhost EVENT daily DISABLE",
    ]
    for statement in statements { try run(statement, through: 0) }
  }

  private func expectEvents(at number: Int) {
    let ran = "SELECT DISTINCT name FROM runs WHERE host = @@server_id"
    #expect(LabClock.wait(upTo: 60) { rows(ran, at: number) == ["often"] })
    let states = "SELECT CONCAT(name, ' ', status) FROM mysql.event WHERE definer = 'site@localhost' ORDER BY name"
    #expect(rows(states, at: number) == ["daily DISABLED", "often ENABLED", "paused DISABLED"])
  }

  private func expectEscrowToFollowBeforeTheReply() throws {
    let connection = try connect(through: 0)
    defer { connection.close() }
    let tables = [
      "mail (id INT KEY, send_id INT, send_name TEXT, dest_id INT, time INT, zeny INT)",
      "char_reg_num (char_id INT, `key` TEXT, `index` INT, value INT)", "mail_attachments (id INT KEY, nameid TINYINT)",
    ]
    for table in tables { try connection.execute("CREATE TABLE " + table) }
    let game = try HomeGame(root: "\(folder)/0/tree", ports: nil)
    _ = try GameTables(game, on: connection).reconcileMail()
    let statements = [
      "ALTER TABLE mail_attachments MODIFY nameid INT, ADD durability INT",
      "INSERT INTO mail VALUES (1, 1, '', 2, 0, 0)", "INSERT INTO mail_attachments VALUES (1, 70000, 9)",
      "INSERT INTO char_reg_num VALUES (2, 'mesh_mail', 1, 2)",
    ]
    for statement in statements { try connection.execute(statement) }
    #expect(rows("SELECT CONCAT(nameid, ' ', durability) FROM mesh_home.escrow_items", at: 0) == ["70000 9"])
  }

  @Test func replicasOfTheDatabaseAloneFollowAWholeHomeWithoutAnotherClone() throws {
    for number in 0..<3 { try start(number, isDatabaseOnly: true) }
    relay.send(.owner(epoch: 1, address: ""), to: hosts[0])
    try awaitRoles([.primary, .replica, .replica], seenBy: 0)
    #expect(relay.statuses.withLock { $0[hosts[0]]?.hosts.map(\.canServe) } == [true, false, false])
    #expect(throws: DatabaseFailure.self) { try connect(to: server(0).ports.sqlDoor).close() }
    // A clone would replace these folders.
    let marks = [1, 2].map { server($0).folder.path + "/database/mark" }
    for mark in marks { try PrivateFile.replace(mark, with: []) }

    try stop(0)
    let first = server(0)
    try first.extendLastTerm { () throws(Fault) in
      try first.folder.run(#"mariadb --defaults-file=own.cnf -e "$1""#, ["INSERT INTO ragnarok.notes VALUES (1)"])
      // Until its seal, the database counts as a crashed primary's.
      let session = try? ReplicaSession(first, answerSeconds: 60)
      #expect(throws: DatabaseFailure.self) { try session?.extendLastTerm() }
      session?.connection.close()
    }
    try start(0)
    relay.send(.owner(epoch: 2, address: ""), to: hosts[0])
    try run("INSERT INTO notes VALUES (2)", through: 0)
    #expect(LabClock.wait(upTo: 60) { (0..<3).allSatisfy { notes(at: $0) == ["1", "2"] } })
    #expect(marks.allSatisfy { PrivateFile.exists($0) })
  }

  @Test func onlyTheServedTreesFollowHome() throws {
    func write(_ text: String, to path: String) throws { try PrivateFile.replace(path, with: Array(text.utf8)) }
    func text(_ path: String) -> String? { try? String(contentsOfFile: path, encoding: .utf8) }
    let trees: [HomeTrees] = (0..<3).map {
      let root: String = "\(folder)/\($0)"
      return HomeTrees(
        workspace: root + "/tree", folder: server($0).folder, nodeFolder: root, keysFolder: root + "/keys")
    }
    try write("added", to: trees[1].workspace + "/added.txt")
    for number in 0..<3 { try start(number) }
    relay.send(.owner(epoch: 1, address: ""), to: hosts[0])
    try awaitRoles([.primary, .replica, .replica], seenBy: 0)
    try #require(LabClock.wait(upTo: 120) { trees[0].isReady })
    try write("deployed", to: trees[0].workspace + "/deployed.txt")
    try trees[0].share(at: Timestamp(seconds: 5))
    func entries() -> [HomeStatus.Host] { relay.statuses.withLock { $0[hosts[0]]?.hosts } ?? [] }
    try #require(LabClock.wait(upTo: 120) { entries().map(\.treeStamp) == [5, 5, 5] })
    #expect(try entries().map(\.mariadb) == Array(repeating: ReplicaServer.series()?.description, count: 3))
    #expect(entries().allSatisfy { $0.mariadb != nil })
    #expect(text(trees[1].served + "/deployed.txt") == "deployed" && text(trees[1].served + "/added.txt") == nil)
    #expect(text(trees[1].workspace + "/added.txt") == "added" && text(trees[1].workspace + "/deployed.txt") == nil)
    #expect(try TreeUpdate(trees[1]).lines == ["add deployed.txt"])
  }

  @Test func aTakeoverKeepsTheConfirmedWritesAndDropsTheOthers() throws {
    // Neither keeps the tree from being copied.
    try #require(symlink("\(folder)/nowhere", "\(folder)/0/tree/dangling") == 0)
    try FileManager.default.removeItem(atPath: "\(folder)/0/tree/log")
    try PrivateFile.replace("\(folder)/0/tree/log", with: [])
    for number in 0..<3 { try start(number) }
    relay.send(.owner(epoch: 1, address: ""), to: hosts[0])
    try awaitRoles([.primary, .replica, .replica], seenBy: 2)
    try run("INSERT INTO notes VALUES (1)", through: 2)
    #expect(notes(at: 1) == ["1"] || notes(at: 2) == ["1"])
    let incidents: String = "\(folder)/1/data/firewall/incidents.log"
    #expect(LabClock.wait(upTo: 120) { (try? String(contentsOfFile: incidents, encoding: .utf8)) == "xxx" })
    #expect(PrivateFile.exists(server(1).folder.treeMark))
    #expect(try String(contentsOfFile: "\(folder)/1/keys/identity", encoding: .utf8) == "1")
    if geteuid() == 0 {
      #expect(try awaitGreeting(at: server(1).ports.source, asOtherUser: true).waitForEnding(within: 60) == .exited(1))
    }
    try expectEscrowToFollowBeforeTheReply()
    try createEvents()

    // Without a replica, a write gets no answer.
    let lonely = try connect(through: 0, answerSeconds: 5)
    defer { lonely.close() }
    for number in [1, 2] { crash(number) }
    #expect(throws: DatabaseFailure.self) { try lonely.execute("INSERT INTO notes VALUES (2)") }
    #expect(LabClock.wait(upTo: 60) { notes(at: 0) == ["1", "2"] })

    crash(0)
    for number in [1, 2] { try start(number) }
    try #require(LabClock.wait(upTo: 240) { [1, 2].allSatisfy { rows("SELECT 1", at: $0) == ["1"] } })
    let early = try awaitGreeting(at: server(2).ports.sqlDoor)
    relay.send(.owner(epoch: 2, address: ""), to: hosts[1])
    #expect(early.waitForEnding(within: 60) == .exited(0))
    try awaitRoles([.away, .primary, .replica], seenBy: 1)
    try run("INSERT INTO notes VALUES (3)", through: 1)
    try start(0)
    try awaitRoles([.replica, .primary, .replica], seenBy: 1)
    #expect(LabClock.wait(upTo: 60) { (0..<3).allSatisfy { notes(at: $0) == ["1", "3"] } })
    expectEvents(at: 1)
  }
}
