import Control
import Foundation
import HomeHost
import Testing

@Suite struct HomeChangeTests {
  /// A restarted node would open the game that `home undo` has closed, and hand out attachments after the last cut.
  @Test func noNodeStartsDuringASwitch() throws {
    let folder: String = FileManager.default.temporaryDirectory.path + "/home-change-" + UUID().uuidString
    try #require(mkdir(folder, 0o700) == 0)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let change: HomeChange = HomeChange(HomeFolder(dataFolder: folder))
    let lock: Int32? = try change.lock()
    let descriptor: Int32 = try #require(lock)
    defer { close(descriptor) }
    try change.begin()
    try change.recoverBeforeStart(options: [])
    try change.beginSwitch(servers: [])
    #expect(throws: Fault.self) { try change.recoverBeforeStart(options: []) }
    try change.endSwitch()
    try change.recoverBeforeStart(options: [])
  }
}
