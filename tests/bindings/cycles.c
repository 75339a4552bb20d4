// Starts and stops a node 1,000 times: cycles DIRECTORY. No descriptor, thread or memory may remain.
#define _GNU_SOURCE
#include "check.h"

#include <dirent.h>
#include <malloc.h>

enum { kCycles = 1000, kWarmCycles = 100 };

static int entries(const char* path) {
  DIR* folder = opendir(path);
  CHECK(folder != NULL);
  int count = 0;
  while (readdir(folder) != NULL) ++count;
  closedir(folder);
  return count;
}

static void free_item(void* context, quorumor_node* node, const quorumor_item* item) {
  (void)context;
  (void)node;
  quorumor_free(item);
}

// Cycles differ in how items are delivered, and in what is still open at the end.
static void cycle(const char* directory, int number) {
  quorumor_options* options = NULL;
  quorumor_node *node = NULL, *second = NULL;
  const quorumor_members* members = NULL;
  const quorumor_item* item = NULL;
  const bool has_handler = number % 2 == 1;
  OK(quorumor_options_create(&options));
  OK(quorumor_options_set(options, "directory", directory));
  OK(quorumor_options_set(options, "bind", "127.0.0.1:0"));
  OK(quorumor_options_set(options, "bootstrap", number == 0 ? "true" : "false"));
  OK(quorumor_options_set(options, "admin_socket", number % 5 == 0 ? "true" : "false"));
  OK(quorumor_options_receive(options, QUORUMOR_NOTICE | QUORUMOR_EVENT | QUORUMOR_STATE | QUORUMOR_LOG));
  if (has_handler) OK(quorumor_options_set_handler(options, free_item, NULL));
  OK(quorumor_start(options, &node));
  if (number % 10 == 0) CHECK(quorumor_start(options, &second) == QUORUMOR_FAILED && second == NULL);
  quorumor_options_destroy(options);

  const quorumor_pair change = {"cycle", (const char*)&number, sizeof number};
  if (number % 4 < 2) OK(quorumor_change_state(node, &change, 1));
  if (number % 8 == 0) OK(quorumor_next(node, 60000, &item));
  OK(quorumor_get_members(node, &members));
  if (number % 3 == 0) quorumor_close(node);
  quorumor_destroy(node);
  CHECK(members->count == 1 && members->items[0]->self);
  quorumor_free(members);
  quorumor_free(item);
}

int main(int argc, char** argv) {
  CHECK(argc == 2);
  for (int number = 0; number < kWarmCycles; ++number) cycle(argv[1], number);
  const int descriptors = entries("/proc/self/fd"), threads = entries("/proc/self/task");
  const size_t bytes = mallinfo2().uordblks;
  for (int number = kWarmCycles; number < kCycles; ++number) cycle(argv[1], number);
  const long growth = (long)mallinfo2().uordblks - (long)bytes;
  printf("%d cycles; the heap has grown by %ld bytes\n", kCycles, growth);
  fflush(stdout);
  CHECK(entries("/proc/self/fd") == descriptors);
  CHECK(entries("/proc/self/task") <= threads + 2);  // the kernel lists a joined thread for a moment longer
  // LeakSanitizer finds single blocks. This finds a leak in each cycle, since the smallest block has 32 bytes.
  CHECK(growth < 32 * (kCycles - kWarmCycles));
  return 0;
}
