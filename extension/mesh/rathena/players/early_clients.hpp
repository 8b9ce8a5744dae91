// Lets clients wait who connect while a standby is still reading its shard's records.
#pragma once

#include "../access/context.hpp"

extern ParseFunc default_func_parse;

namespace mesh {

/// rAthena disconnects a client unless the char-server has admitted the map-server, and that frame follows the records.
class EarlyClients : public Module {
 public:
  void baseline() override { stock_parse_ = std::exchange(default_func_parse, &parse); }

 private:
  static int32 parse(int32 fd) {
    if (!playing() && !chrif_isconnected() && !session[fd]->flag.eof) return 0;
    session[fd]->func_parse = stock_parse_;
    return stock_parse_(fd);
  }

  static inline ParseFunc stock_parse_ = nullptr;
};

}  // namespace mesh
