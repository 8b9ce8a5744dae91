// The relay's topics, for C++ and Swift. A topic says what the body of a relay message means.
// MESH_TOPIC_RANGE(purpose, first number) decides who may send the topics up to the next range (docs/design/bridge.md).
// After a change, run `MESH_WRITE_PAGES=1 bootstrap/test RelayTopicTests` to generate the Swift form.

// The bridge
MESH_TOPIC_RANGE(mesh, 0)
MESH_TOPIC(receipt, 0)
MESH_TOPIC(hello, 1)
MESH_TOPIC(ready, 2)
MESH_TOPIC(leader, 3)
/// From a host to the bridge. The body is a `MissedCall`.
MESH_TOPIC(miss, 4)
/// The actor's door is closing, so the actor is to cross to this same map-server. The body is 1 for "at once".
MESH_TOPIC(door_change, 5)
/// The body of a `carry` message that an earlier map-server was given, but may not have recorded.
MESH_TOPIC(carried_again, 6)
/// Between an extension and the bridge. The body is a `StorageMessage`.
MESH_TOPIC(guild_storage, 7)
/// Between an extension and its own node. The body is a `ReloadRequest` or a `ReloadAnswer`.
MESH_TOPIC(reload, 8)
/// From the bridge to a node, before it restores map state. `Class` is that of the shard's last map-server.
MESH_TOPIC(state_author, 9)
/// From an extension: the command of an answer that the bridge is to keep. From the bridge: a number and that answer.
MESH_TOPIC(answer, 10)
/// From the bridge: the variables of some pages. From an extension: the request for the next pages.
MESH_TOPIC(variable_pages, 11)
/// The actor has lost its client and its map-server, and is to enter and log out. The body is its login id and sex.
MESH_TOPIC(late_logout, 12)
/// From the bridge. The body is 1 while a class 0 host that owns a shard has no link to it, and 0 when that has ended.
MESH_TOPIC(owner_cut_off, 13)
/// From a class 0 extension to the bridge: a restored ground item was picked up. The body is the item.
MESH_TOPIC(restored_pickup, 15)

// Actions and state of a player
MESH_TOPIC_RANGE(player, 16)
MESH_TOPIC(presence, 16)
MESH_TOPIC(session, 17)
MESH_TOPIC(party_invitation, 20)
MESH_TOPIC(guild_invitation, 21)
MESH_TOPIC(invitation_answer, 22)
MESH_TOPIC(friend_request, 23)
MESH_TOPIC(friend_answer, 24)
MESH_TOPIC(friend_removal, 25)
MESH_TOPIC(channel_message, 26)
MESH_TOPIC(channel_command, 27)
MESH_TOPIC(emergency_call, 28)
MESH_TOPIC(family_call, 29)
MESH_TOPIC(shop_search, 30)
MESH_TOPIC(queue_request, 31)
MESH_TOPIC(guild_storage_log, 32)
MESH_TOPIC(duel_seat, 33)
MESH_TOPIC(channel_counts, 34)
MESH_TOPIC(client_packet, 40)
MESH_TOPIC(item_announcement, 41)
MESH_TOPIC(captcha_upload, 42)
MESH_TOPIC(parent_protection, 43)
MESH_TOPIC(channel_notice, 44)

// Effects of scripts, and questions
MESH_TOPIC_RANGE(script, 64)
MESH_TOPIC(variable, 64)
/// A variable that the bridge takes only if its version is still the one that the sender saw.
MESH_TOPIC(initial_variable, 65)
MESH_TOPIC(call, 66)
MESH_TOPIC(start_up_calls, 67)
MESH_TOPIC(export_npc, 68)
MESH_TOPIC(castle, 69)
MESH_TOPIC(sale_stock, 70)
MESH_TOPIC(replicated, 71)
/// A claim on variables. The body is a `VariableSet`.
MESH_TOPIC(lock, 80)

// Instances
MESH_TOPIC(instance_list, 110)
MESH_TOPIC(instance_tickets, 111)
MESH_TOPIC(instance_request, 112)

// What players' features need from a shard as a whole
MESH_TOPIC(map_rules, 120)
MESH_TOPIC(channel_list, 121)
MESH_TOPIC(party_leader, 122)
MESH_TOPIC(queue_news, 123)
MESH_TOPIC(queue_members, 124)
MESH_TOPIC(battlegrounds, 125)

// A GM's commands
MESH_TOPIC_RANGE(command, 128)
MESH_TOPIC(gm_command, 128)

// Scripts that change another player's possessions or account
MESH_TOPIC_RANGE(operator_only, 192)
MESH_TOPIC(trusted_call, 192)
MESH_TOPIC(trusted_start_up_calls, 193)
MESH_TOPIC(script_move, 194)
/// One half of a script command that concerns two players. The body is a `Call`.
MESH_TOPIC(player_call, 200)

// Scripts that run commands
MESH_TOPIC(script_command, 224)
