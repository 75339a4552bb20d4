// Keeps a file with the cluster's usable members up to date, for a proxy or a script to read.
//
//   roster FILE directory=DIRECTORY bind=HOST:PORT join=HOST:PORT [OPTION=VALUE...]
//
// One poll loop serves the node and the signals. The program answers the query `roster` with the number of members in
// the file. SIGTERM makes it leave the cluster.
#define _POSIX_C_SOURCE 200809L
#include <quorumor/quorumor.h>

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>

static bool succeeded(quorumor_status status) {
  if (status != QUORUMOR_OK) fprintf(stderr, "roster: %s\n", quorumor_last_error());
  return status == QUORUMOR_OK;
}

static void print_entry(void* stream, const quorumor_log_entry* entry) {
  fprintf(stream, "%s: %s\n", entry->level, entry->message);
}

static quorumor_node* start(int count, char** words) {
  quorumor_options* options = NULL;
  quorumor_node* node = NULL;
  bool ok = succeeded(quorumor_options_create(&options)) &&
            succeeded(quorumor_options_receive(options, QUORUMOR_NOTICE | QUORUMOR_QUERY)) &&
            succeeded(quorumor_options_set_logger(options, print_entry, stderr));
  for (int i = 0; ok && i < count; ++i) {
    char* value = words[i] + strcspn(words[i], "=");
    if (*value != '\0') *value++ = '\0';
    ok = succeeded(quorumor_options_set(options, words[i], value));
  }
  if (ok) succeeded(quorumor_start(options, &node));
  quorumor_options_destroy(options);
  return node;
}

static bool is_usable(const quorumor_member* member) {
  const bool is_gone = strcmp(member->state, "left") == 0 || strcmp(member->state, "evicted") == 0;
  return !member->failed && !is_gone && member->endpoints.count > 0;
}

// Replaces the file by a rename, so that a reader never sees half of it. Returns the number of lines, or -1.
static int write_roster(quorumor_node* node, const char* path) {
  char temporary[4096];
  const quorumor_members* members = NULL;
  if (snprintf(temporary, sizeof temporary, "%s.new", path) >= (int)sizeof temporary) return -1;
  if (!succeeded(quorumor_get_members(node, &members))) return -1;
  FILE* file = fopen(temporary, "w");
  int lines = 0;
  for (size_t i = 0; file != NULL && i < members->count; ++i) {
    const quorumor_member* member = members->items[i];
    if (!is_usable(member)) continue;
    fprintf(file, "%s %s\n", member->name, member->endpoints.items[0]);
    ++lines;
  }
  quorumor_free(members);
  if (file != NULL && fclose(file) == 0 && rename(temporary, path) == 0) return lines;
  perror(path);
  return -1;
}

static void answer(const quorumor_item* query, int lines) {
  char text[16];
  const int size = snprintf(text, sizeof text, "%d", lines);
  const bool is_ours = strcmp(query->event->name, "roster") == 0;
  succeeded(quorumor_reply(query, is_ours ? text : NULL, is_ours ? (size_t)size : 0, false));
}

// Returns true at a signal, and false at a failure.
static bool serve(quorumor_node* node, int signals, const char* path) {
  struct pollfd watched[] = {{.fd = -1, .events = POLLIN}, {.fd = signals, .events = POLLIN}};
  if (!succeeded(quorumor_descriptor(node, &watched[0].fd))) return false;
  int lines = write_roster(node, path);
  while (lines >= 0 && poll(watched, 2, -1) > 0) {
    if (watched[1].revents != 0) return true;
    const quorumor_item* item = NULL;
    const quorumor_status status = quorumor_next(node, 0, &item);
    if (status == QUORUMOR_TIMEOUT) continue;  // it was a line of the log
    if (!succeeded(status)) return false;
    if (item->kind == QUORUMOR_QUERY) {
      answer(item, lines);
    } else {
      lines = write_roster(node, path);
    }
    quorumor_free(item);
  }
  return false;
}

int main(int argc, char** argv) {
  if (argc < 3) {
    fputs("usage: roster FILE directory=DIRECTORY bind=HOST:PORT join=HOST:PORT [OPTION=VALUE...]\n", stderr);
    return 2;
  }
  sigset_t ending;
  sigemptyset(&ending);
  sigaddset(&ending, SIGINT);
  sigaddset(&ending, SIGTERM);
  const int signals = signalfd(-1, &ending, SFD_CLOEXEC);
  if (signals < 0 || sigprocmask(SIG_BLOCK, &ending, NULL) != 0) {
    perror("roster: signals");
    return 1;
  }
  quorumor_node* node = start(argc - 2, argv + 2);
  if (node == NULL) return 1;
  const bool ok = serve(node, signals, argv[1]) && succeeded(quorumor_leave(node, 6000));
  quorumor_destroy(node);
  return ok ? 0 : 1;
}
