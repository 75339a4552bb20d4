// Checks for the tests in C. A failed check ends the program.
#pragma once

#include <quorumor/quorumor.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(condition)                                                                                   \
  do {                                                                                                     \
    if (condition) break;                                                                                  \
    fprintf(stderr, "%s:%d: %s\nlast error: %s\n", __FILE__, __LINE__, #condition, quorumor_last_error()); \
    _Exit(1);                                                                                              \
  } while (0)
#define OK(call) CHECK((call) == QUORUMOR_OK)
#define FAILS(call, status, text) CHECK((call) == (status) && strstr(quorumor_last_error(), text) != NULL)
#define SAME(one, other) CHECK(strcmp(one, other) == 0)
