import SharedBook
import Testing

struct MaintenanceTests {
  private static func announced() -> Book {
    var book = Book()
    Maintenance.stop(in: &book, after: 60, message: "Back at 14:00.", at: 1_000_000)
    return book
  }

  @Test func aStopIsAnnouncedClosesAndEndsWithAStart() {
    var book = MaintenanceTests.announced()
    let order = Maintenance(book)
    #expect(order.message == "Back at 14:00." && !order.isClosed(at: 1_059) && order.isClosed(at: 1_060))
    #expect(!order.isStopped && order.start == 0)
    Maintenance.noteEmptied(in: &book, at: 1_070_000)
    // Neither a second order nor a slow clock opens the game.
    Maintenance.stop(in: &book, after: 60, message: "", at: 1_080_000)
    #expect(Maintenance(book).isStopped && Maintenance(book).isClosed(at: 0))
    #expect(!Maintenance(book).isSaved)
    Maintenance.noteSaved(in: &book, at: 1_085_000)
    #expect(Maintenance(book).isSaved)
    Maintenance.start(in: &book, at: 1_090_000)
    #expect(!Maintenance(book).isClosed(at: 2_000) && Maintenance(book).start == 1_090_000)
    Maintenance.stop(in: &book, after: 60, message: "Back at 14:00.", at: 3_000_000)
    #expect(!Maintenance(book).isStopped)
    Maintenance.noteEmptied(in: &book, at: 3_070_000)
    #expect(!Maintenance(book).isSaved)
  }

  @Test func aRepeatedOrderOverrulesAnEarlierOneThatItsCopyHasMissed() {
    var stopped = MaintenanceTests.announced()
    Maintenance.noteEmptied(in: &stopped, at: 1_070_000)
    var (here, away) = (stopped, stopped)
    Maintenance.start(in: &away, at: 1_080_000)
    Maintenance.stop(in: &here, after: 60, message: "", at: 1_090_000)
    for entry in away.entries(under: "") { here.merge(entry) }
    #expect(Maintenance(here).isStopped)

    var running = Book()
    Maintenance.start(in: &running, at: 1_010_000)
    for entry in MaintenanceTests.announced().entries(under: "") { running.merge(entry) }
    #expect(Maintenance(running).closingTime == nil && Maintenance(running).start == 0)
  }

  @Test func aCancelledStopIsNoStartAndALateAnswerDoesNotRenewIt() {
    var (here, bridge) = (MaintenanceTests.announced(), MaintenanceTests.announced())
    Maintenance.start(in: &here, at: 1_061_000)
    Maintenance.noteEmptied(in: &bridge, at: 1_062_000)
    for entry in bridge.entries(under: "") { here.merge(entry) }
    #expect(!Maintenance(here).isClosed(at: 2_000) && Maintenance(here).start == 0)
  }
}
