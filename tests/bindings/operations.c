// Calls, and operations that do not wait, between two nodes of a test cluster.
#define _GNU_SOURCE
#include "check.h"

#include <poll.h>
#include <semaphore.h>

enum { kPatienceMs = 60000, kHourMs = 3600000 };

struct awaited {
  sem_t has_ended;
  const quorumor_outcome* outcome;
};

static void store_outcome(void* context, const quorumor_outcome* outcome) {
  struct awaited* awaited = context;
  awaited->outcome = outcome;
  sem_post(&awaited->has_ended);
}

static quorumor_node* start_node(uint32_t kinds) {
  quorumor_options* options = NULL;
  quorumor_node* node = NULL;
  OK(quorumor_options_create(&options));
  OK(quorumor_options_set(options, "test_cluster", "operations"));
  OK(quorumor_options_receive(options, kinds));
  OK(quorumor_start(options, &node));
  quorumor_options_destroy(options);
  OK(quorumor_wait_joined(node, kPatienceMs));
  return node;
}

static void check_done(quorumor_node* caller, quorumor_node* server) {
  static struct awaited awaited;
  const quorumor_item* item = NULL;
  CHECK(sem_init(&awaited.has_ended, 0, 0) == 0);
  OK(quorumor_begin_call(caller, "n1", "get", "key", 3, kPatienceMs, store_outcome, &awaited, NULL));
  OK(quorumor_next(server, kPatienceMs, &item));
  CHECK(item->kind == QUORUMOR_CALL && item->event->is_call);
  SAME(item->event->payload, "key");
  OK(quorumor_reply(item, "value", 5, false));
  quorumor_free(item);
  sem_wait(&awaited.has_ended);
  CHECK(awaited.outcome->status == QUORUMOR_OK && awaited.outcome->call->status == QUORUMOR_CALL_ANSWERED);
  SAME(awaited.outcome->call->payload, "value");
  quorumor_free(awaited.outcome);
}

static void check_queue_and_cancel(quorumor_node* caller, quorumor_node* server) {
  struct pollfd watched = {-1, POLLIN, 0};
  const quorumor_item* item = NULL;
  const quorumor_outcome* outcome = NULL;
  uint64_t operation = 0;
  OK(quorumor_outcome_descriptor(caller, &watched.fd));
  OK(quorumor_begin_call(caller, "n1", "slow", NULL, 0, kHourMs, NULL, &watched, &operation));
  OK(quorumor_next(server, kPatienceMs, &item));
  FAILS(quorumor_next_outcome(caller, operation, 1, &outcome), QUORUMOR_TIMEOUT, "no outcome");
  quorumor_cancel(caller, operation);
  CHECK(poll(&watched, 1, kPatienceMs) == 1);
  OK(quorumor_next_outcome(caller, 0, 0, &outcome));
  CHECK(outcome->operation == operation && outcome->context == &watched && poll(&watched, 1, 0) == 0);
  CHECK(outcome->call->status == QUORUMOR_CALL_MAY_HAVE_RUN && outcome->call->code == QUORUMOR_ERROR_CANCELLED);
  quorumor_free(outcome);
  quorumor_free(item);
  quorumor_cancel(caller, operation);
  FAILS(quorumor_next_outcome(caller, operation, -1, &outcome), QUORUMOR_INVALID, "already delivered");
}

static void check_errors(quorumor_node* caller, quorumor_node* server) {
  const quorumor_rule nobody = {"query:get", "", 1};
  const quorumor_call_result* result = NULL;
  const quorumor_outcome* outcome = NULL;
  uint64_t operation = 0;
  OK(quorumor_set_allow(server, &nobody, 1));
  OK(quorumor_call(caller, "n1", "get", NULL, 0, kPatienceMs, &result));
  CHECK(result->status == QUORUMOR_CALL_REFUSED && result->code == QUORUMOR_ERROR_REFUSED);
  quorumor_free(result);
  FAILS(quorumor_begin_send(caller, NULL, "job", NULL, 0, 1, NULL, NULL, &operation), QUORUMOR_INVALID, "'member'");
  CHECK(operation == 0);
  OK(quorumor_begin_send(caller, "nobody", "job", NULL, 0, kPatienceMs, NULL, NULL, &operation));
  OK(quorumor_next_outcome(caller, operation, kPatienceMs, &outcome));
  CHECK(outcome->status == QUORUMOR_FAILED && outcome->code == QUORUMOR_ERROR_NOT_FOUND);
  CHECK(strstr(outcome->error, "nobody") != NULL);
  quorumor_free(outcome);
}

static void check_confirm(quorumor_node* caller, quorumor_node* server) {
  const quorumor_item* item = NULL;
  const quorumor_outcome* outcome = NULL;
  uint64_t operation = 0;
  OK(quorumor_begin_send(caller, "n1", "job", NULL, 0, kHourMs, NULL, NULL, &operation));
  OK(quorumor_next_unconfirmed(server, kPatienceMs, &item));
  CHECK(item->kind == QUORUMOR_MESSAGE);
  FAILS(quorumor_next_outcome(caller, operation, 300, &outcome), QUORUMOR_TIMEOUT, "no outcome");
  FAILS(quorumor_confirm(server, NULL), QUORUMOR_INVALID, "'item'");
  for (int i = 0; i < 2; ++i) OK(quorumor_confirm(server, item));
  quorumor_free(item);
  OK(quorumor_next_outcome(caller, operation, kPatienceMs, &outcome));
  CHECK(outcome->status == QUORUMOR_OK);
  quorumor_free(outcome);
}

static void check_close(quorumor_node* caller) {
  const quorumor_outcome* outcome = NULL;
  uint64_t query = 0;
  OK(quorumor_begin_query(caller, "open", NULL, 0, kHourMs, NULL, false, NULL, NULL, &query));
  OK(quorumor_begin_close(caller, NULL, NULL, NULL));
  FAILS(quorumor_begin_renew(caller, NULL, NULL, NULL), QUORUMOR_CLOSED, "closed");
  for (int i = 0; i < 2; ++i) {
    OK(quorumor_next_outcome(caller, 0, kPatienceMs, &outcome));
    CHECK(outcome->status == (outcome->operation == query ? QUORUMOR_CLOSED : QUORUMOR_OK));
    quorumor_free(outcome);
  }
  FAILS(quorumor_next_outcome(caller, 0, kPatienceMs, &outcome), QUORUMOR_CLOSED, "closed");
}

// No outcome above has waited for these items.
static void check_unread_notices(quorumor_node* caller) {
  for (bool has_joined = false; !has_joined;) {
    const quorumor_item* item = NULL;
    OK(quorumor_next(caller, 0, &item));
    has_joined = strcmp(item->notice->kind, "joined") == 0;
    CHECK(has_joined == (item->notice->type == QUORUMOR_NOTICE_JOINED));
    quorumor_free(item);
  }
}

quorumor_node* open_at_exit;

int main(void) {
  quorumor_node* server = open_at_exit = start_node(QUORUMOR_CALL | QUORUMOR_QUERY | QUORUMOR_MESSAGE);
  quorumor_node* caller = start_node(QUORUMOR_NOTICE);
  check_done(caller, server);
  check_queue_and_cancel(caller, server);
  check_errors(caller, server);
  check_confirm(caller, server);
  check_close(caller);
  check_unread_notices(caller);
  quorumor_destroy(caller);
  return 0;
}
