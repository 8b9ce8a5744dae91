import Control
import Testing

@Suite struct WaitDisplayTests {
  private func reports(_ display: inout WaitDisplay, during seconds: ClosedRange<Int>) -> [String] {
    seconds.compactMap { display.report(at: .seconds($0)) }
  }

  @Test func aTerminalShowsEverySilenceOfThreeSeconds() {
    var display = WaitDisplay(isInPlace: true)
    #expect(reports(&display, during: 0...4) == ["  working: 3 s so far\u{1b}[K\r", "  working: 4 s so far\u{1b}[K\r"])
    #expect(display.pause() == WaitDisplay.erasure)
    display.note("checking ...\n", isOnStandardError: true, at: .seconds(5))
    display.beginStep(nil, at: .seconds(5))
    display.beginStep("an inner step", at: .seconds(6))
    #expect(reports(&display, during: 5...8) == ["  3 s so far\u{1b}[K\r"])
    _ = display.pause()
    display.note("note: a line within the step\n", isOnStandardError: true, at: .seconds(9))
    #expect(reports(&display, during: 9...12) == ["  working: 3 s so far\u{1b}[K\r"])
  }

  @Test func aQuestionIsNotDisturbed() {
    var display = WaitDisplay(isInPlace: true)
    #expect(display.pause() == "")
    display.note("Go on? [y/N] ", isOnStandardError: true, at: .zero)
    #expect(reports(&display, during: 0...60).isEmpty)
    display.resume(at: .seconds(60))
    #expect(reports(&display, during: 60...63) == ["  working: 3 s so far\u{1b}[K\r"])
  }

  @Test func aSilentCommandStaysSilentWithoutATerminal() {
    var display = WaitDisplay(isInPlace: false)
    display.note("data\n", isOnStandardError: false, at: .zero)
    display.beginStep("moving home", at: .zero)
    #expect(reports(&display, during: 0...600).isEmpty)
  }

  @Test func aLogGetsLinesAtGrowingIntervals() {
    var display = WaitDisplay(isInPlace: false)
    display.note("copying ...\n", isOnStandardError: true, at: .zero)
    display.beginStep(nil, at: .zero)
    #expect(
      reports(&display, during: 0...1_100) == [3, 13, 26, 52, 104, 208, 416, 716, 1_016].map { "  \($0) s so far\n" })
    #expect(display.pause() == "")
  }

  @Test func aCommandThatRunsUntilItIsStoppedShowsOnlyNamedSteps() {
    var display = WaitDisplay(isInPlace: true)
    display.showsUnnamedWaits = false
    #expect(reports(&display, during: 0...60).isEmpty)
    display.beginStep("checking this host", at: .seconds(60))
    #expect(reports(&display, during: 60...63) == ["  checking this host: 3 s so far\u{1b}[K\r"])
  }
}
