import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct EntryQuestionsTests {
  /// Players 1 to `count` have each asked for the inventory and then for the cart. The asker is the player's number.
  private func asked(by count: UInt32) throws -> EntryQuestions<UInt32> {
    var questions = EntryQuestions<UInt32>()
    for number in 1...count {
      for table: UInt8 in [1, 2] {
        try Made.askStorage(Made.player(number), table: table).withUnsafeBytes {
          questions.note(try Frame($0, table: .toCharServer), of: number)
        }
      }
    }
    return questions
  }

  private func answer(_ number: UInt32, table: UInt8, in questions: inout EntryQuestions<UInt32>) throws -> Bool {
    try Made.storageAnswer(Made.player(number), table: table, item: 501).withUnsafeBytes {
      questions.end(by: try Frame($0, table: .toMapServer))
    }
  }

  @Test func anAnswerEndsOnlyItsOwnQuestion() throws {
    var questions = try asked(by: 3)
    #expect(try [2, 2, 3].map { try answer(2, table: $0, in: &questions) } == [true, false, false])
    #expect(questions.isOpen(Command.askStorage, of: Made.player(2).account))
    #expect(try answer(2, table: 1, in: &questions))
    #expect(!questions.isOpen(Command.askStorage, of: Made.player(2).account))
    #expect(questions.takeAll().map(\.asker) == [1, 1, 3, 3])
  }

  @Test func questionsKeepTheirOrderWhenOthersEnd() throws {
    var questions = try asked(by: 5)
    questions.forget(Made.player(2))
    questions.end { $0 == 3 }
    #expect(try !answer(1, table: 1, in: &questions))
    questions.forget(Made.player(4))
    #expect(questions.takeAll().map(\.asker) == [3, 3, 5, 5])
    #expect(questions.takeAll().isEmpty)
  }
}
