import NodeCore
import Wire
import WorldData

/// A model of how signed worlds spread. Each host's `WorldStore` is real, and decides when its tree allows the next.
struct SimulatedWorlds {
  unowned let world: ServiceWorld

  func publish(_ document: SignedWorld, at node: SimulatedNode) {
    node.machine.worlds.hold(document.world.maps.map(\.address))
    node.machine.worlds.adopt(document)
    node.follow(.world(.whole(document.mark)))
  }

  /// Several times a second.
  func advance() {
    for node in world.nodes {
      let (machine, other) = (node.machine, world.time.pick(world.machines))
      if let offered = other.worlds.newest, offered.mark.version > machine.worlds.newest?.mark.version ?? 0,
        world.links.connects(machine, other)
      {
        publish(offered, at: node)
      }
      guard let mark = machine.worlds.newest?.mark, mark != machine.worlds.state.active,
        (try? machine.worlds.checkActivation(mark.version, now: node.loop.now)) != nil
      else { continue }
      machine.worlds.enter(mark)
      node.follow(.world(.activated(mark)))
    }
  }
}
