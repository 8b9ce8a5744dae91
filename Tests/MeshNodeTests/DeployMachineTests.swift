import MeshNode
import Testing

@Suite struct DeployMachineTests {
  @Test func aNewHostIsReadyOnceItHasMatchingAndCompleteFiles() {
    var machine = DeployMachine(receivesFiles: true, isComplete: false)
    #expect(machine.handle(.compared(world: 1, .unread, hasAllFiles: false)) == [.fetch(treeDiffers: true)])
    #expect(machine.handle(.compared(world: 1, .matching, hasAllFiles: false)) == [.fetch(treeDiffers: false)])
    #expect(machine.handle(.compared(world: 1, .otherBuild, hasAllFiles: true)) == [.fetch(treeDiffers: false)])
    #expect(!machine.isTreeReady)
    #expect(machine.handle(.compared(world: 1, .matching, hasAllFiles: true)).last == .announceReady)
    #expect(machine.handle(.compared(world: 1, .matching, hasAllFiles: true)) == [.fetch(treeDiffers: false)])
    #expect(machine.handle(.compared(world: 2, .otherFiles, hasAllFiles: true)) == [.fetch(treeDiffers: true)])
    #expect(machine.isTreeReady, "a later deploy must not take the host's shards away")
  }

  @Test func aHostThatWasExcludedIsReadyOnlyWithTheNewestFiles() {
    var machine = DeployMachine(receivesFiles: true, isComplete: true)
    #expect(machine.handle(.excluded) == [])
    #expect(machine.handle(.compared(world: 3, .otherFiles, hasAllFiles: true)) == [.fetch(treeDiffers: true)])
    #expect(!machine.isTreeReady)
    #expect(machine.handle(.compared(world: 3, .matching, hasAllFiles: true)).last == .announceReady)
  }

  @Test func aHostWithItsOwnTreeReadsItOncePerWorld() {
    var machine = DeployMachine(receivesFiles: false, isComplete: false)
    #expect(machine.isTreeReady)
    #expect(machine.handle(.compared(world: 2, .matching, hasAllFiles: true)) == [])
    #expect(machine.handle(.compared(world: 2, .otherFiles, hasAllFiles: true)) == [.readTree])
    #expect(machine.handle(.compared(world: 2, .otherFiles, hasAllFiles: true)) == [])
    #expect(machine.handle(.compared(world: 3, .otherBuild, hasAllFiles: true)) == [.readTree])
  }

  @Test(arguments: [false, true]) func aNewProgramCountsOnceItsWorldIsActive(onlyScripts: Bool) {
    var machine = DeployMachine(receivesFiles: true, isComplete: true)
    #expect(machine.handle(.installed(release: 5, onlyScripts: onlyScripts)) == [])
    #expect(machine.handle(.active(world: 4)) == [])
    #expect(machine.handle(.active(world: 5)) == (onlyScripts ? [] : [.checkProgram]))
    #expect(machine.handle(.active(world: 5)) == [])
  }
}
