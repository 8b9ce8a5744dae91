#include <stdio.h>
#include <string.h>

#include "tests/check.h"
#include "tests/model.h"

static Model model;

/* Door 2 is the nearest, then door 3. */
static void settle(void) {
  model_free(&model);
  model_start(&model);
  model.doors[1].round_trip = 90 * MILLISECOND;
  model.doors[3].round_trip = 50 * MILLISECOND;
  model_run(&model, 4000);
}

static void set_answers(uint8_t reason) {
  for (size_t i = 0; i < MODEL_DOORS; i++) model.doors[i].answer = reason;
}

TEST(keeps_one_spare_at_the_nearest_door) {
  settle();
  model_run(&model, 60000);
  MeshStatus status = model_status(&model);
  CHECK(status.spare_host == 3 && status.resumable && status.quality == MESH_QUALITY_GOOD);
  CHECK(status.round_trip_us >= 20000 && status.round_trip_us <= 30000 && model.reports == 6);
  CHECK(model.most_tunnels == 3 && !mc_pool_find(&model.session.pool, ROLE_PROBE));
  for (size_t i = 0; i < MODEL_DOORS; i++) CHECK(model.doors[i].opened == 1);
}

TEST(replaces_a_dead_or_silent_spare) {
  settle();
  model.doors[2].is_dead = true;
  model_run(&model, 200);
  CHECK(model_status(&model).spare_host == 4);
  model.doors[3].is_silent = true;
  model_run(&model, 8500);
  CHECK(model_status(&model).spare_host == 2 && model_status(&model).resumes == 0);
}

TEST(distrusts_an_address_where_another_host_answers) {
  model_free(&model);
  model_start(&model);
  model.doors[1].host = model.doors[2].host = model.doors[3].host = 77;
  model_run(&model, 60000);
  CHECK(model_status(&model).spare_host == 0 && model.doors[1].opened <= 10);
}

TEST(a_dead_door_costs_a_round_trip_and_a_silent_one_a_second_more) {
  for (int is_silent = 0; is_silent < 2; is_silent++) {
    settle();
    model.doors[0].is_silent = is_silent;
    model.doors[0].is_dead = !is_silent;
    model_send(&model, " step");
    model_run(&model, is_silent ? 1120 : 40);
    CHECK(model_echoed(&model, TEXT("login step")) && model_status(&model).door_host == 3);
    CHECK(!is_silent || model_status(&model).quality == MESH_QUALITY_POOR);
  }
}

TEST(resumes_when_the_door_and_the_spare_fall_silent_together) {
  settle();
  model.doors[0].is_silent = model.doors[2].is_silent = true;
  model_send(&model, " step");
  model_run(&model, 2300);
  CHECK(model_echoed(&model, TEXT("login step")) && model_status(&model).door_host == 4);
}

TEST(stays_through_lag_and_through_its_own_pause) {
  settle();
  model.doors[0].is_silent = true;
  model_run(&model, 700);
  model.doors[0].is_silent = false;
  model_run(&model, 60);
  model.now += 10 * SECOND;
  model_run(&model, 1000);
  CHECK(model.doors[2].resumes_asked == 0 && model_status(&model).state == MESH_CONNECTED);
}

TEST(returns_to_the_old_tunnel_when_declined_or_refused) {
  for (uint8_t reason = END_REFUSED; reason <= END_FULL; reason++) {
    settle();
    set_answers(reason);
    model.doors[0].is_silent = true;
    model_run(&model, 5000);
    CHECK(model_status(&model).state == MESH_RESUMING && model.doors[2].resumes_asked > 0);
    model_send(&model, " held");
    model.doors[0].is_silent = false;
    model_run(&model, 200);
    CHECK(model_echoed(&model, TEXT("login held")) && model_status(&model).door_host == 1);
  }
}

TEST(does_not_read_the_old_tunnel_while_a_resume_is_pending) {
  settle();
  model.doors[2].answer_delay = 600 * MILLISECOND;
  model_send(&model, " step");
  model_run(&model, 5);
  model.doors[0].is_silent = true;
  while (model.doors[2].resumes_asked == 0) model_run(&model, 5);
  model.doors[0].is_silent = false;
  model_run(&model, 700);
  CHECK(model_echoed(&model, TEXT("login step")) && model_status(&model).door_host == 3);
}

TEST(waits_for_a_late_answer_that_has_used_up_the_ticket) {
  settle();
  model.doors[2].answer_delay = 40 * SECOND;
  model.doors[0].is_dead = true;
  model_send(&model, " step");
  model_run(&model, 40200);
  CHECK(model.doors[1].resumes_asked + model.doors[3].resumes_asked == 3);
  CHECK(model_echoed(&model, TEXT("login step")) && model_status(&model).door_host == 3);
}

TEST(survives_an_outage_of_its_own_network) {
  for (unsigned outage = 500; outage < 19000; outage += 900) {
    settle();
    for (size_t i = 0; i < MODEL_DOORS; i++) model.doors[i].is_silent = true;
    model_send(&model, " step");
    model_run(&model, outage);
    for (size_t i = 0; i < MODEL_DOORS; i++) model.doors[i].is_silent = false;
    model_run(&model, 100);
    CHECK(model_echoed(&model, TEXT("login step")));
  }
}

TEST(returns_to_the_old_tunnel_when_the_spare_stays_silent_and_the_rest_decline) {
  settle();
  set_answers(END_NOT_NOW);
  model.doors[0].is_silent = model.doors[2].is_silent = true;
  model_run(&model, 1500);
  model.doors[0].is_silent = false;
  model_send(&model, " held");
  model_run(&model, 12000);
  CHECK(model_echoed(&model, TEXT("login held")) && model_status(&model).door_host == 1);
}

TEST(gives_up_after_60_seconds_of_few_attempts) {
  settle();
  set_answers(END_NOT_NOW);
  model.doors[0].is_dead = true;
  model_run(&model, 59900);
  CHECK(model_status(&model).state == MESH_RESUMING);
  model_run(&model, 200);
  CHECK(model_status(&model).state == MESH_FAILED && strstr(model_status(&model).error, "within 60 s"));
  for (size_t i = 1; i < MODEL_DOORS; i++) CHECK(model.doors[i].resumes_asked > 5 && model.doors[i].opened < 35);
}

TEST(asks_another_door_after_a_refusal) {
  settle();
  model.doors[2].answer = END_REFUSED;
  model.doors[0].is_dead = true;
  model_send(&model, " step");
  model_run(&model, 1000);
  CHECK(model.doors[2].resumes_asked == 1 && model_echoed(&model, TEXT("login step")));
  CHECK(model_status(&model).door_host == 4);
}

TEST(gives_up_after_three_refusals) {
  settle();
  set_answers(END_REFUSED);
  model.doors[0].is_dead = true;
  model_run(&model, 2000);
  CHECK(model_status(&model).state == MESH_FAILED && strstr(model_status(&model).error, "ticket was refused"));
  for (size_t i = 1; i < MODEL_DOORS; i++) CHECK(model.doors[i].resumes_asked == 1);
}

TEST(tries_its_own_door_again_when_the_others_keep_declining) {
  settle();
  set_answers(END_NOT_NOW);
  model.doors[0] = (ModelDoor){.host = 1, .is_dead = true};
  model_run(&model, 5);
  model.doors[0].is_dead = false;
  model_run(&model, 4000);
  CHECK(model_status(&model).resumes == 1 && model_status(&model).door_host == 1);
}

TEST(a_session_without_tickets_survives_lag_but_not_its_door) {
  model_free(&model);
  model_start(&model);
  model.issues_tickets = false;
  model_run(&model, 1000);
  model.doors[0].is_silent = true;
  model_run(&model, 9000);
  model.doors[0].is_silent = false;
  model_run(&model, 100);
  CHECK(model_status(&model).state == MESH_CONNECTED && !model_status(&model).resumable);
  model.doors[0].is_dead = true;
  model_run(&model, 10);
  CHECK(model_status(&model).state == MESH_FAILED);
}

TEST(a_backlog_over_the_limit_waits_for_the_next_ticket) {
  static const uint8_t zeros[BACKLOG_LIMIT];
  settle();
  model.issues_tickets = false;
  CHECK(mc_session_send(&model.session, zeros, sizeof zeros) == sizeof zeros && model_status(&model).resumable);
  CHECK(mc_session_send_space(&model.session) == 0);
  model_run(&model, 50);
  model_send(&model, "!");
  CHECK(!model_status(&model).resumable);
  model.issues_tickets = true;
  model_run(&model, 1100);
  CHECK(model_status(&model).resumable);
}

TEST(a_game_that_does_not_read_is_no_dead_door) {
  static const uint8_t zeros[4096];
  settle();
  for (int i = 0; i < 600; i++) {
    mc_session_send(&model.session, zeros, sizeof zeros);
    model_run(&model, 10);
  }
  CHECK(model.session.inbox.size < 1100000 && model.doors[2].resumes_asked == 0);
}

TEST(moves_to_a_chosen_door) {
  settle();
  CHECK(!mc_session_move(&model.session, 77) && mc_session_move(&model.session, 2));
  model_send(&model, " step");
  model_run(&model, 500);
  CHECK(model_echoed(&model, TEXT("login step")) && model_status(&model).door_host == 2);
  set_answers(END_NOT_NOW);
  CHECK(mc_session_move(&model.session, 4));
  model_run(&model, 5000);
  CHECK(model_status(&model).door_host == 2 && model_status(&model).state == MESH_CONNECTED);
  CHECK(model.doors[3].resumes_asked == 1);
}

TEST(random_failures_lose_and_repeat_no_byte) {
  unsigned resumes = 0;
  for (int run = 0; run < 30; run++) {
    Buffer sent = {0};
    settle();
    model.splits_frames = true;
    mc_buffer_append(&sent, "login", 5);
    for (int step = 0; step < 150; step++) {
      char text[16];
      snprintf(text, sizeof text, " %d", step);
      model_send(&model, text);
      mc_buffer_append(&sent, text, strlen(text));
      ModelDoor *door = &model.doors[check_random(MODEL_DOORS)];
      uint32_t fate = check_random(8);
      door->is_dead = fate == 0 && model_has_valid_ticket(&model);
      door->is_silent = fate == 1;
      /* Nothing stays silent for longer than the client waits. */
      for (size_t i = 0; step % 20 == 0 && i < MODEL_DOORS; i++) model.doors[i].is_silent = false;
      door->answer = fate == 2 ? END_NOT_NOW : 0;
      model_run(&model, check_random(4) ? check_random(40) : check_random(900));
    }
    set_answers(0);
    for (size_t i = 0; i < MODEL_DOORS; i++) model.doors[i].is_dead = model.doors[i].is_silent = false;
    model_run(&model, 5000);
    CHECK(model_echoed(&model, check_reader(&sent)));
    resumes += model_status(&model).resumes;
    mc_buffer_free(&sent);
  }
  CHECK(resumes > 100);
}
