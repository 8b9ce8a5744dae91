// The modules that connect the players of different shards.
#pragma once

#include "../modules.hpp"
#include "../optional.hpp"
#include "../social/captcha_uploads.hpp"
#include "../social/clans.hpp"
#include "../social/far_packets.hpp"
#include "../social/party_roster.hpp"

namespace mesh {

void Modules::add_social() {
  add<FarPackets>(In::players);
  add_optional<class Invitations>("INVITATIONS", In::players);
  add<PartyRoster>(In::players);
  add_optional<class GuildLogins>("GUILD_LOGINS", In::players);
  add<Clans>(In::players);
  add_optional<class Divorces>("DIVORCES", In::players);
  add_optional<class ItemAnnouncements>("ITEM_ANNOUNCEMENTS", In::players);
  add_optional<class ChannelNotices>("CHANNEL_NOTICES", In::players);
  add<CaptchaUploads>(In::players);
  add_optional<class Friends>("FRIENDS", In::players);
  add_optional<class Whispers>("WHISPERS", In::players);
  add_optional<class NameRequests>("NAME_REQUESTS", In::players);
  add_optional<class Announcements>("ANNOUNCEMENTS", In::players);
  add_optional<class Channels>("CHANNELS", In::players);
  add_optional<class RecallSkills>("RECALL_SKILLS", In::players);
  add_optional<class PrivateAirship>("PRIVATE_AIRSHIP", In::players);
  add_optional<class ShopSearch>("SHOP_SEARCH", In::players);
}

}  // namespace mesh
