// Gives all shards the picture that a GM has uploaded for the macro detector.
#pragma once

#include "../travel/proxy_player.hpp"

void clif_parse_captcha_upload(int32 fd, map_session_data* sd);

namespace mesh {

/// A picture with a wrong answer gets players banned, so only class 0 shares one.
class CaptchaUploads : public Module {
 public:
  void install() override { context.relay.on(Topic::captcha_upload, &receive); }
  void baseline() override { wrap_client_packet(&clif_parse_captcha_upload, &upload); }

 private:
  static void upload(PacketHandler original, int32 fd, map_session_data* sd) {
    const std::shared_ptr<s_captcha_data> captcha = sd->captcha_upload.cd;
    // rAthena would crash if the upload has begun on an earlier map-server.
    if (captcha == nullptr && pc_has_permission(sd, PC_PERM_MACRO_REGISTER)) return;
    original(fd, sd);
    if (sd->captcha_upload.cd == captcha || context.relay.trust_class() != 0) return;
    const Writer body = Writer().text(1, captcha->captcha_answer).text(2, {captcha->image_data, captcha->image_size});
    context.relay.send(Topic::captcha_upload, Destination::all(), body.bytes(), sd->status.char_id);
  }

  static void receive(const RelayMessage& message) {
    require(message.trust_class == 0, "only a class 0 host may share a captcha");
    const Reader body(message.body);
    std::string answer = body.text(1, sizeof s_captcha_data::captcha_answer - 1);
    std::string picture(body.bytes(2));
    require(picture.size() <= CAPTCHA_BMP_SIZE, "a captcha's picture is too large");
    const ProxyPlayer uploader(actor_of(message));
    pc_macro_captcha_register(*uploader, static_cast<uint16>(picture.size()), answer.data());
    require(uploader->captcha_upload.cd != nullptr, "a captcha lacks its picture or answer");
    pc_macro_captcha_register_upload(*uploader, static_cast<uint16>(picture.size()), picture.data());
  }
};

}  // namespace mesh
