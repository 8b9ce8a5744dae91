/* Rates a session's connection, and schedules its reports to the door. */
#ifndef MC_QUALITY_H
#define MC_QUALITY_H

#include "core/tunnel.h"

typedef struct {
  uint64_t silence, earlier_silence; /* The longest of this report interval and of the one before */
  uint64_t interval_began_at, reported_at;
  bool report_requested;
} Quality;

void mc_quality_note_silence(Quality *quality, uint64_t duration);
/* Returns true when a report should be sent now. */
bool mc_quality_take_report(Quality *quality, uint64_t now);
/* Fills in the round trip, the jitter, the longest silence and the rating. `main` may be NULL. */
void mc_quality_describe(const Quality *quality, const Tunnel *main, MeshStatus *status);

#endif
