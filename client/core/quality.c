#include "core/quality.h"

static const uint64_t REPORT_INTERVAL = 10 * SECOND;

void mc_quality_note_silence(Quality *quality, uint64_t duration) {
  quality->silence = mc_max(quality->silence, duration);
}

bool mc_quality_take_report(Quality *quality, uint64_t now) {
  if (quality->interval_began_at == 0) quality->interval_began_at = now;
  if (now - quality->interval_began_at >= REPORT_INTERVAL) {
    quality->earlier_silence = quality->silence;
    quality->silence = 0;
    quality->interval_began_at = now;
    quality->report_requested = true;
  }
  if (!quality->report_requested || now - quality->reported_at < SECOND) return false;
  quality->report_requested = false;
  quality->reported_at = now;
  return true;
}

void mc_quality_describe(const Quality *quality, const Tunnel *main, MeshStatus *status) {
  uint64_t silence = mc_max(quality->silence, quality->earlier_silence);
  status->longest_silence_ms = (uint32_t)mc_min(silence / MILLISECOND, UINT32_MAX);
  if (!main || main->pongs == 0) return;
  status->round_trip_us = main->round_trip;
  status->jitter_us = main->jitter;
  /* A character takes 150 ms to walk one cell. Pings alone leave silences of 300 ms. */
  uint64_t delay = (uint64_t)main->round_trip + 2 * (uint64_t)main->jitter;
  if (delay >= 300 * MILLISECOND || silence >= SECOND) status->quality = MESH_QUALITY_POOR;
  else if (delay >= 150 * MILLISECOND || silence >= 600 * MILLISECOND) status->quality = MESH_QUALITY_FAIR;
  else status->quality = MESH_QUALITY_GOOD;
}
