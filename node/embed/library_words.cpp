#include "node/embed/library_words.h"

#include <utility>

namespace quorumor {

namespace {

// In this order: a longer phrase before what it contains. No command has any of the plain flags.
constexpr std::pair<const char*, const char*> kWords[] = {
    {"give --passphrase-file FILE or, in a systemd unit, --passphrase-credential NAME",
     "give NodeOptions::passphrase_file"},
    {"--advertise HOST:PORT", "NodeOptions::advertise, HOST:PORT"},
    {"--join HOST:PORT", "NodeOptions::join, HOST:PORT"},
    {"--bind HOST:PORT", "NodeOptions::bind, HOST:PORT"},
    {"use a shorter --dir", "use a shorter NodeOptions::directory"},
    {"give another with --name", "give another with NodeOptions::name"},
    {"start it with --invitation FILE", "set NodeOptions::invitation, use NodeOptions::test_cluster instead"},
    {"--invitation takes", "NodeOptions::invitation takes"},
    {"--invitation joins", "NodeOptions::invitation joins"},
    {"--advertise", "NodeOptions::advertise"},
    {"--bootstrap", "NodeOptions::bootstrap"},
    {"--join", "NodeOptions::join"},
    {"--bind", "NodeOptions::bind"},
};

}  // namespace

std::string in_library_words(std::string message) {
  for (const auto& [flag, field] : kWords) {
    const std::string_view from{flag};
    const std::string_view to{field};
    for (std::size_t at = message.find(from); at != std::string::npos; at = message.find(from, at + to.size())) {
      message.replace(at, from.size(), to);
    }
  }
  return message;
}

}  // namespace quorumor
