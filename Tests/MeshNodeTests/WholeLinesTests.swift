import MeshNode
import Testing

@Suite("Whole lines of a map-server's output")
struct WholeLinesTests {
  private func add(_ text: String, to lines: inout WholeLines) -> String {
    String(decoding: Array(text.utf8).withUnsafeBytes { lines.add($0) }, as: UTF8.self)
  }

  @Test func theRemarkAboutTheEntryMapIsDropped() {
    func remark(_ map: String) -> String { "[Debug]: Map \"\(map)\" not found in index list!\n" }
    var lines = WholeLines()
    let printed = remark("mesh_entry") + remark("pronter") + remark("mesh_entry")
    #expect(Array(printed.utf8).withUnsafeBytes { lines.add($0) } == Array(remark("pronter").utf8))
  }

  @Test("an error that is written word by word stays in one line beside other output")
  func twoStreams() {
    var (output, errors) = (WholeLines(), WholeLines())
    let file =
      add("[Error]", to: &errors) + add("[Status]: Loading\r[Sta", to: &output) + add(": no such item\n", to: &errors)
      + add("tus]: Done\n", to: &output)
    #expect(file == "[Status]: Loading\r[Error]: no such item\n[Status]: Done\n")
  }

  @Test("the last words and an endless line are not held back")
  func incomplete() {
    var lines = WholeLines()
    #expect(add("one\ntw", to: &lines) == "one\n")
    #expect(lines.finish() == Array("tw\n".utf8))
    #expect(lines.finish().isEmpty)
    let long = String(repeating: "x", count: WholeLines.limit + 1)
    #expect(add(long, to: &lines) == long + "\n")
  }
}
