// Lets clients wait who connect while a standby is still reading its shard's records.
#pragma once

#include "../access/wrap.hpp"

extern ParseFunc default_func_parse;

namespace mesh {

/// rAthena disconnects a client unless the char-server has admitted the map-server, and that frame follows the records.
class EarlyClients : public Module {
 public:
  void baseline() override {
    default_func_parse = Hook<ParseFunc>::bind([stock = default_func_parse](int32 fd) {
      if (!playing() && !chrif_isconnected() && !session[fd]->flag.eof) return 0;
      session[fd]->func_parse = stock;
      return stock(fd);
    });
  }
};

}  // namespace mesh
