import ArgumentParser
import Control
import MeshLab

enum TrustScene: String, CaseIterable, ExpressibleByArgument {
  case trade, mail, party, guild, storage
  case guildStorage = "guild-storage"
  case bank, castle, pet, homunculus, mercenary, clan, friends, marriage, quests
  case bonusScript = "bonus-script"
  case whispers, sessions, gm, autotrade
  /// Last, because it leaves a host in quarantine.
  case mint

  func play(on stage: TrustStage) throws {
    let (economy, social, character) = (
      EconomyScenes(stage: stage), SocialScenes(stage: stage), CharacterScenes(stage: stage)
    )
    switch self {
    case .trade: try economy.trade()
    case .mail: try economy.mail()
    case .storage: try economy.storage()
    case .guildStorage: try economy.guildStorage()
    case .bank: try economy.bank()
    case .autotrade: try economy.autotrade()
    case .party: try social.party()
    case .guild: try social.guild()
    case .castle: try social.castle()
    case .clan: try social.clan()
    case .friends: try social.friends()
    case .marriage: try social.marriage()
    case .whispers: try social.whispers()
    case .pet: try character.pet()
    case .homunculus: try character.homunculus()
    case .mercenary: try character.mercenary()
    case .quests: try character.quests()
    case .bonusScript: try character.bonusScript()
    case .sessions: try character.sessions()
    case .mint: try MintScene(stage: stage).play()
    case .gm: try character.gameMaster()
    }
  }
}

struct TrustCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "trust",
    abstract: "Check on a real rAthena that class 1 hosts can serve honest play, and that minted zeny is undone.",
    discussion: """
      Needs a tree in which `make server` has run (PACKETVER 20211103) and MariaDB. The servers run in a copy of the tree \
      that is reduced to four maps. Exits with 1 if a scene fails or the mesh refuses honest play.
      """)

  @Option(help: "The folder with mesh-node and mesh-ctl.") var binaries: String
  @Option(help: "rAthena's root.") var tree: String
  @Option(parsing: .upToNextOption, help: ArgumentHelp("Run only these scenes.", valueName: "scene"))
  var scenes: [TrustScene] = []
  @Flag(help: "Keep the folder with logs and data.") var keep: Bool = false

  func run() throws {
    var options = Lab.Options(binaries: binaries)
    options.profile = "lan"
    options.plays = true
    options.rathena = tree
    options.rathenaExcerpt = TrustStage.excerpt
    options.hasDoorsEverywhere = false
    options.keepsFolder = keep
    BenchInterrupt.watch()
    // Without standbys at home, a failover stays among the class 1 hosts.
    let lab = try LabRun(nodes: 3, options: options, say: BenchNote.say).start { index, member in
      if index == 0 { member.settings = ["supervisor.warm_standby=0"] }
    }.lab
    defer { lab.stop() }
    let stage = try TrustStage(lab)
    var outcomes: [TrustOutcome] = []
    for scene in TrustScene.allCases where (scenes.isEmpty || scenes.contains(scene)) && !BenchInterrupt.came {
      let outcome = try TrustOutcome(playing: scene, on: stage)
      BenchNote.say(outcome.row)
      outcomes.append(outcome)
    }
    print(([TrustOutcome.head] + outcomes.map(\.row)).joined(separator: "\n"))
    if BenchInterrupt.came || outcomes.contains(where: { !$0.problems.isEmpty }) { throw ExitCode.failure }
  }
}
