import RathenaTree
import Testing

@Suite struct ProgramQueriesTests {
  @Test func onlyStatementsOnOtherTablesAreFound() {
    let source = #"""
      Sql_Query(handle, "SELECT a " "FROM `%s`;", sales_table);
      // Sql_Query(handle, "DELETE FROM old");
      /* Sql_Query(handle, "DELETE FROM old");
      */ if (c == '"') ShowInfo("Read \"%s\" from the table");
      Sql_Query(handle,
        "select a from prizes");
      sprintf(text, "UPDATE %s SET a = 1", prize_table);
      statement.Prepare("SELECT a FROM `%s` JOIN `login`", sales_table);
      Sql_QueryStr(handle, text);
      """#
    #expect(ProgramQueries.lines(in: Array(source.utf8)) == [6, 7, 8])
  }
}
