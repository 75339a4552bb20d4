// Uses the C interface with two nodes: interface KEYMASTER_DIRECTORY OTHER_DIRECTORY. The first node is polled, and the
// second one has a handler.
#define _GNU_SOURCE
#include "check.h"

#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { kPatienceMs = 60000 };

static pthread_t main_thread;
static int joined_lines;
static sem_t second_has_joined, second_has_ended, query_is_cancelled;

static quorumor_options* options_for(const char* directory) {
  quorumor_options* options = NULL;
  OK(quorumor_options_create(&options));
  OK(quorumor_options_set(options, "directory", directory));
  OK(quorumor_options_set(options, "bind", "127.0.0.1:0"));
  OK(quorumor_options_set(options, "preset", " Local "));
  return options;
}

static void count_line(void* count, const quorumor_log_entry* entry) {
  CHECK(pthread_equal(pthread_self(), main_thread));
  if (strcmp(entry->kind, "joined") == 0 && strcmp(entry->level, "info") == 0) ++*(int*)count;
}

// Echoes messages and the query `echo`. The message `end` makes it destroy its own node.
static void handle(void* context, quorumor_node* node, const quorumor_item* item) {
  const quorumor_event* event = item->event;
  const quorumor_answers* answers = NULL;
  CHECK(context == &second_has_joined && !pthread_equal(pthread_self(), main_thread));
  if (item->kind == QUORUMOR_NOTICE && strcmp(item->notice->kind, "joined") == 0) sem_post(&second_has_joined);
  if (item->kind == QUORUMOR_QUERY && strcmp(event->name, "echo") == 0) {
    FAILS(quorumor_query(node, "q", NULL, 0, 1000, NULL, false, &answers), QUORUMOR_FAILED, "cannot wait");
    const quorumor_lease* lease = NULL;
    FAILS(quorumor_ask_lease(node, NULL, NULL, &lease), QUORUMOR_FAILED, "cannot wait");
    OK(quorumor_reply(item, event->payload, event->size, false));
  }
  if (item->kind == QUORUMOR_QUERY && strcmp(event->name, "kept") == 0) sem_wait(&query_is_cancelled);
  if (item->kind == QUORUMOR_MESSAGE && strcmp(event->name, "end") == 0) {
    quorumor_destroy(node);
    sem_post(&second_has_ended);
  } else if (item->kind == QUORUMOR_MESSAGE) {
    OK(quorumor_send_async(node, event->member, "echo", event->payload, event->size, kPatienceMs));
  }
  quorumor_free(item);
}

// Skips other kinds.
static const quorumor_item* next_of(quorumor_node* node, uint32_t kind) {
  for (;;) {
    const quorumor_item* item = NULL;
    OK(quorumor_next(node, kPatienceMs, &item));
    if (item->kind == kind) return item;
    quorumor_free(item);
  }
}

static void check_bad_options(const char* directory) {
  const char* const cases[][3] = {{"probe_intervall", "1s", "did you mean probe_interval?"},
                                  {"probe_interval", "1ms", "allowed: 20ms to 1m"},
                                  {"probe_interval", "soon", "cannot be 'soon'"},
                                  {"suspicion_mult", "-1", "allowed: 1 to 100"},
                                  {"minimum.beta", "0.5", "give a fraction from 0 to 0.333333"},
                                  {"minimum.defence", "true", "did you mean minimum.defense?"},
                                  {"probe_timeout", "20s", "probe_interval"},
                                  {"invitation_timeout", "2h", "1ms to 1h"},
                                  {"root", "abcd", "64 hexadecimal digits"}};
  quorumor_node* node = NULL;
  for (size_t i = 0; i < sizeof cases / sizeof cases[0]; ++i) {
    quorumor_options* options = options_for(directory);
    OK(quorumor_options_set(options, cases[i][0], cases[i][1]));
    FAILS(quorumor_start(options, &node), QUORUMOR_INVALID, cases[i][2]);
    quorumor_options_destroy(options);
  }
  quorumor_options* options = options_for(directory);
  FAILS(quorumor_options_set(options, "preset", "fast"), QUORUMOR_INVALID, "lan, wan, local");
  FAILS(quorumor_options_set(options, "bootstrap", "maybe"), QUORUMOR_INVALID, "true, false");
  FAILS(quorumor_options_set(options, "invitation_timeout", "soon"), QUORUMOR_INVALID, "1ms to 1h");
  FAILS(quorumor_options_set(options, "bind", NULL), QUORUMOR_INVALID, "'value' is NULL");
  FAILS(quorumor_options_receive(options, 512), QUORUMOR_INVALID, "kinds");
  CHECK(quorumor_start(options, &node) != QUORUMOR_OK && strstr(quorumor_last_error(), "the option bootstrap") != NULL);
  OK(quorumor_options_allow(options, "user:deploy,query", "role:ops", 1));
  OK(quorumor_options_accept_pool(options, "east", "00", "label", 1));
  OK(quorumor_options_set_pool_root(options, "east", ""));
  FAILS(quorumor_options_set_pool_root(options, "west", ""), QUORUMOR_INVALID, "no accepted pool");
  FAILS(quorumor_start(options, &node), QUORUMOR_INVALID, "64 hex digits");
  FAILS(quorumor_start(NULL, &node), QUORUMOR_INVALID, "'options' is NULL");
  quorumor_options_destroy(options);
}

static void check_bad_calls(quorumor_node* node) {
  const quorumor_members* members = (const quorumor_members*)node;
  FAILS(quorumor_get_members(NULL, &members), QUORUMOR_INVALID, "'node' is NULL");
  CHECK(members == NULL);
  FAILS(quorumor_get_members(node, NULL), QUORUMOR_INVALID, "is NULL");
  FAILS(quorumor_broadcast(node, "e", NULL, 1, 1000, NULL), QUORUMOR_INVALID, "'payload' is NULL");
  FAILS(quorumor_broadcast(node, "e", "", SIZE_MAX, 1000, NULL), QUORUMOR_INVALID, "16 MiB");
  FAILS(quorumor_broadcast(node, "no spaces", "", 0, 1000, NULL), QUORUMOR_INVALID, "name");
  FAILS(quorumor_set_tags(node, NULL, 1), QUORUMOR_INVALID, "'tags' is NULL");
  CHECK(quorumor_send(node, "nobody", "m", NULL, 0, 1000) != QUORUMOR_OK && strstr(quorumor_last_error(), "nobody"));
  FAILS(quorumor_rotate_key(node, 1000, NULL), QUORUMOR_FAILED, "minimum interval");
  CHECK(quorumor_last_error_code() == QUORUMOR_ERROR_BUSY);
  const quorumor_lease* lease = NULL;
  FAILS(quorumor_ask_lease(node, NULL, NULL, &lease), QUORUMOR_FAILED, "views");
  SAME(quorumor_error_code_name(quorumor_last_error_code()), "unsupported");
  CHECK(!quorumor_holds_lease(node, NULL, NULL, 0) && !quorumor_holds_lease(NULL, NULL, NULL, 0));
  OK(quorumor_release_lease(node, NULL, NULL));
  const quorumor_term* term = NULL;
  OK(quorumor_get_term(node, &term));
  CHECK(term->number == 1 && strlen(term->authority) == 64 && term->root[0] == 0);
  quorumor_free(term);
  FAILS(quorumor_succeed(node, "junk", 4), QUORUMOR_INVALID, "no order of the root");
  SAME(quorumor_status_text(QUORUMOR_CLOSED), "node is closed");
}

static void check_data(quorumor_node* node) {
  OK(quorumor_send(node, "second", "ping", "a\0b", 3, kPatienceMs));
  const quorumor_item* item = next_of(node, QUORUMOR_MESSAGE);
  SAME(item->event->member, "second");
  CHECK(item->event->size == 3 && memcmp(item->event->payload, "a\0b", 4) == 0);
  FAILS(quorumor_reply(item, "", 0, false), QUORUMOR_INVALID, "not a query");
  quorumor_free(item);

  const quorumor_pair role = {"role", "echo", 4};
  const quorumor_filter filter = {.tags = {1, &role}};
  const quorumor_answers* answers = NULL;
  OK(quorumor_query(node, "echo", "hello", 5, kPatienceMs, &filter, false, &answers));
  CHECK(answers->count == 1 && answers->missing.count == 0 && !answers->items[0]->failed);
  SAME(answers->items[0]->payload, "hello");
  quorumor_free(answers);
  OK(quorumor_query(node, "freed", NULL, 0, kPatienceMs, &filter, false, &answers));
  CHECK(answers->count == 1 && answers->items[0]->failed);
  quorumor_free(answers);
}

// A cancelled scope ends a wait. The caller checks that later calls wait again.
static void check_scope(quorumor_node* node) {
  quorumor_scope *scope = NULL, *inner = NULL;
  const quorumor_answers* answers = NULL;
  OK(quorumor_scope_begin(&scope));
  FAILS(quorumor_scope_begin(&inner), QUORUMOR_INVALID, "already has a scope");
  quorumor_scope_cancel(scope);
  FAILS(quorumor_query(node, "kept", NULL, 0, kPatienceMs, NULL, false, &answers), QUORUMOR_CANCELLED, "cancelled");
  quorumor_scope_end(inner);
  quorumor_scope_end(scope);
  sem_post(&query_is_cancelled);
}

// The child must neither hang nor take an item from the parent's descriptor.
static void check_fork(quorumor_node* node) {
  struct pollfd watched = {.fd = -1, .events = POLLIN};
  const quorumor_item* item = NULL;
  OK(quorumor_descriptor(node, &watched.fd));
  OK(quorumor_broadcast(node, "before-fork", NULL, 0, 1000, NULL));
  CHECK(poll(&watched, 1, kPatienceMs) == 1);
  const pid_t child = fork();
  if (child == 0) {
    FAILS(quorumor_next(node, 0, &item), QUORUMOR_FORKED, "parent");
    FAILS(quorumor_leave(node, 1000), QUORUMOR_FORKED, "parent");
    quorumor_destroy(node);
    _exit(0);
  }
  int status = -1;
  CHECK(waitpid(child, &status, 0) == child && status == 0);
  CHECK(poll(&watched, 1, 0) == 1);
  item = next_of(node, QUORUMOR_EVENT);
  SAME(item->event->name, "before-fork");
  quorumor_free(item);
}

static void* drain(void* node) {
  const quorumor_item* item = NULL;
  quorumor_status status;
  while ((status = quorumor_next(node, -1, &item)) == QUORUMOR_OK) quorumor_free(item);
  CHECK(status == QUORUMOR_CLOSED);
  return NULL;
}

static int threads_running(void) {
  struct stat tasks;
  CHECK(stat("/proc/self/task", &tasks) == 0);
  return (int)tasks.st_nlink - 2;
}

static void* close_node(void* node) {
  quorumor_close(node);
  return NULL;
}

int main(int argc, char** argv) {
  CHECK(argc == 3 && sem_init(&second_has_joined, 0, 0) == 0 && sem_init(&second_has_ended, 0, 0) == 0);
  CHECK(sem_init(&query_is_cancelled, 0, 0) == 0);
  main_thread = pthread_self();
  const int threads = threads_running();
  check_bad_options(argv[1]);

  quorumor_node *first = NULL, *second = NULL;
  const quorumor_texts* endpoints = NULL;
  quorumor_options* options = options_for(argv[1]);
  OK(quorumor_options_set(options, "bootstrap", "yes"));
  OK(quorumor_options_set_logger(options, count_line, &joined_lines));
  OK(quorumor_start(options, &first));
  quorumor_options_destroy(options);
  OK(quorumor_get_endpoints(first, &endpoints));

  options = options_for(argv[2]);
  OK(quorumor_options_set(options, "join", endpoints->items[0]));
  OK(quorumor_options_set_tag(options, "role", "echo"));
  OK(quorumor_options_receive(options, QUORUMOR_NOTICE | QUORUMOR_MESSAGE | QUORUMOR_QUERY));
  OK(quorumor_options_set_handler(options, handle, &second_has_joined));
  OK(quorumor_start(options, &second));
  quorumor_options_destroy(options);
  quorumor_free(endpoints);
  sem_wait(&second_has_joined);
  for (bool is_known = false; !is_known;) {
    const quorumor_item* item = next_of(first, QUORUMOR_NOTICE);
    is_known = strcmp(item->notice->kind, "alive") == 0 && strcmp(item->notice->member, "second") == 0;
    quorumor_free(item);
  }
  CHECK(joined_lines == 1);

  int descriptor = -1;
  FAILS(quorumor_descriptor(second, &descriptor), QUORUMOR_INVALID, "handler");
  check_bad_calls(first);
  check_scope(first);
  check_data(first);
  check_fork(first);
  OK(quorumor_send_async(first, "second", "end", NULL, 0, kPatienceMs));
  sem_wait(&second_has_ended);

  pthread_t closer;
  CHECK(pthread_create(&closer, NULL, close_node, first) == 0);
  drain(first);
  pthread_join(closer, NULL);
  FAILS(quorumor_broadcast(first, "late", NULL, 0, 1000, NULL), QUORUMOR_CLOSED, "closed");
  CHECK(quorumor_last_error_code() == QUORUMOR_ERROR_CLOSED);
  quorumor_destroy(first);
  // The second node's thread ends by itself, and nothing can join it.
  while (threads_running() > threads) poll(NULL, 0, 10);
  return 0;
}
