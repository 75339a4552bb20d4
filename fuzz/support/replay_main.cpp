// Runs the corpora through the fuzz targets as ordinary tests.
//
//   replay TARGET FOLDER|FILE...     each file must go through without a crash, and do the same twice: give the same
//                                    outcome (target.h), and take the same edges where the build counts them; a folder
//                                    without files is a failure
//   replay --list                    the names of the targets
//   replay --reasons FOLDER...       each bears its target's name; the inputs must produce every reason for which a
//                                    decoder refuses (reasons.h)
//   replay --declared FOLDER...      likewise; the inputs must get everything accepted that a service declares
//                                    (declared.h)
#include "crypto/primitives/secret.h"
#include "declared.h"
#include "reasons.h"
#include "target.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>

using namespace quorumor;
namespace fs = std::filesystem;

// The linker's bounds of clang's counters, one for each edge; both are null in a build without them.
extern "C" [[gnu::weak]] std::uint8_t __start___sancov_cntrs[], __stop___sancov_cntrs[];

namespace {

struct Effect {
  std::uint64_t outcome = 0, edges = 0;  // edges: a hash of which were taken, and how often
};

// Sets the counters back. Calls no function, because that might count.
[[gnu::no_sanitize_address]] std::uint64_t take_edges() {
  std::uint64_t out = 0;
  for (std::uint8_t* edge = __start___sancov_cntrs; edge != __stop___sancov_cntrs; ++edge) {
    if (*edge == 0) continue;
    out = (out ^ static_cast<std::uint64_t>(edge - __start___sancov_cntrs) << 8 ^ *edge) * 0x100000001b3ULL;
    *edge = 0;
  }
  return out;
}

Effect effect_of(const fuzz::Target& target, Bytes input) {
  fuzz::outcome() = 0;
  take_edges();
  target.run(input);
  return {fuzz::outcome(), take_edges()};
}

// A first run may take other edges, because it makes constants and fills memos. Then a third must be like the second.
const char* difference_in(const fuzz::Target& target, Bytes input) {
  const Effect first = effect_of(target, input), second = effect_of(target, input);
  if (first.outcome != second.outcome) return "the second run did something else";
  // These two make large JSON objects, whose hashes Boost.JSON salts with their addresses.
  if (target.name == "admin" || target.name == "decode") return nullptr;
  if (first.edges == second.edges || effect_of(target, input).edges == second.edges) return nullptr;
  return "each run takes other edges";
}

struct Replayed {
  std::size_t inputs = 0, unlike = 0;  // unlike: did something else the second time
};

Replayed replay(const fuzz::Target& target, const fs::path& path) {
  if (fs::is_directory(path)) {
    Replayed all;
    for (const auto& entry : fs::directory_iterator(path)) {
      const Replayed one = replay(target, entry.path());
      all = {all.inputs + one.inputs, all.unlike + one.unlike};
    }
    return all;
  }
  std::ifstream in(path, std::ios::binary);
  const std::vector<char> bytes{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  if (!in) return {};
  const Bytes input = std::as_bytes(std::span(bytes));
  const char* const difference = difference_in(target, input);
  if (difference != nullptr) std::printf("%s: %s\n", path.c_str(), difference);
  return {1, difference == nullptr ? 0U : 1U};
}

int list() {
  std::vector<std::string_view> names;
  for (const fuzz::Target& target : fuzz::targets()) names.push_back(target.name);
  std::sort(names.begin(), names.end());
  for (const std::string_view name : names) std::printf("%.*s\n", static_cast<int>(name.size()), name.data());
  return 0;
}

const fuzz::Target* find_target(std::string_view name) {
  const auto& all = fuzz::targets();
  const auto found = std::find_if(all.begin(), all.end(), [&](const auto& t) { return t.name == name; });
  return found == all.end() ? nullptr : &*found;
}

void replay_folders(std::span<char* const> folders) {
  crypto_init();
  for (const fs::path folder : folders) {
    const fuzz::Target* const target = find_target(folder.filename().string());
    if (target != nullptr) replay(*target, folder);
  }
}

int check_declared(std::span<char* const> folders) {
  fuzz::declared().is_wanted = true;
  replay_folders(folders);
  const auto& all = fuzz::declared().is_accepted;
  std::size_t accepted = 0;
  for (const auto& [what, is_accepted] : all) {
    if (!is_accepted)
      std::printf("%s is accepted from no input; see \"Add a service\" in fuzz/README.md\n", what.c_str());
    accepted += is_accepted ? 1 : 0;
  }
  std::printf("%zu of %zu declared kinds, channels and files are accepted\n", accepted, all.size());
  return accepted > 0 && accepted == all.size() ? 0 : 1;
}

int check_reasons(std::span<char* const> folders) {
  replay_folders(folders);
  const std::vector<std::string> problems = fuzz::Reasons::problems();
  for (const std::string& line : problems) std::printf("%s\n", line.c_str());
  std::printf("%zu reasons without an input, or against what is said of them\n", problems.size());
  return problems.empty() ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && std::string_view(argv[1]) == "--list") return list();
  if (argc > 2 && std::string_view(argv[1]) == "--reasons") return check_reasons({argv + 2, argv + argc});
  if (argc > 2 && std::string_view(argv[1]) == "--declared") return check_declared({argv + 2, argv + argc});
  const fuzz::Target* const target = argc < 3 ? nullptr : find_target(argv[1]);
  if (target == nullptr) {
    std::fprintf(stderr, "usage: %s TARGET FOLDER|FILE...; %s --list prints the targets\n", argv[0], argv[0]);
    return 2;
  }
  crypto_init();
  int code = 0;
  for (int i = 2; i < argc; ++i) {
    const Replayed replayed = replay(*target, argv[i]);
    std::printf("%s: %zu inputs replayed\n", argv[i], replayed.inputs);
    if (replayed.inputs == 0 || replayed.unlike > 0) code = 1;
  }
  return code;
}
