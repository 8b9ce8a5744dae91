import KeyStore
import Testing

@Suite struct GameFolderTests {
  @Test func aGameLiesBesideTheFolderThatTheOtherOptionsName() {
    func path(_ directory: String?, _ environment: [String: String] = [:]) -> String {
      GameFolder(game: "low", directory: directory, configuration: nil, environment: environment).path
    }
    #expect(path(nil) == "mesh@low")
    #expect(path("/srv/a b/") == "/srv/a b@low")
    #expect(path(nil, ["MESH_DIR": "/x@test"]) == "/x@low")
    #expect(path("/home/me@work/mesh") == "/home/me@work/mesh@low")
    #expect(GameFolder("mesh@low").unit == "mesh-node@low.service")
    #expect(GameFolder("mesh").unit == "mesh-node.service")
    #expect(GameFolder("mesh@low.old").name == nil)
    for name in ["", "../x", "a b", "Low", "-x", "a%i"] { #expect(!GameFolder.isName(name)) }
  }

  @Test func adviceNamesTheGameOnce() {
    let (game, prose) = (GameFolder("mesh@low"), "mesh-ctl 0.2.0: mesh-ctl and mesh-node, athena-mesh-\n")
    let examples: [String: String] = [
      "`mesh-ctl setup --undo`, or mesh-ctl\n  drain":
        "`mesh-ctl --game low setup --undo`, or mesh-ctl --game low\n  drain",
      "systemctl restart mesh-node  # at home": "systemctl restart mesh-node@low  # at home",
      "next: mesh-node   then": "next: mesh-node --game low   then",
      "mesh-node": "mesh-node --game low", prose: prose, "": "",
    ]
    for (text, expected) in examples {
      #expect(game.addressing(text) == expected)
      #expect(game.addressing(expected) == expected)
      #expect(GameFolder("mesh").addressing(text) == text)
    }
  }
}
