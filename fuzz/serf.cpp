// What comes from Serf: '0' a client's bytes at an RPC port without a key, '1' at a port with the key "sesame", '2' a
// configuration file.
#include "agent/config_file.h"
#include "agent/serf/requests.h"
#include "agent/serf_config.h"
#include "base/text.h"
#include "input.h"
#include "target.h"
#include "wire/event_names.h"

using namespace quorumor;

namespace {

constexpr std::string_view kSesame = "sesame";

void check_action(const serf::Action& action) {
  static const serf::MemberList kMembers{{"n1", {.tags = {{"role", "web"}}, .status = "alive"}},
                                         {"n2", {.status = "left"}}};
  if (const auto* const event = std::get_if<serf::SendEvent>(&action)) QUORUMOR_ASSERT(is_event_name(event->name));
  if (const auto* const list = std::get_if<serf::ListMembers>(&action)) {
    for (const auto& [name, member] : kMembers) fuzz::note_outcome(list->patterns.matches(name, member) ? 1 : 0);
  }
  if (const auto* const ask = std::get_if<serf::Ask>(&action)) {
    QUORUMOR_ASSERT(ask->timeout >= 0ms && ask->timeout <= 1h && ask->tags.size() <= serf::kFiltersMax);
    QUORUMOR_ASSERT(serf::select_members(kMembers, ask->names, ask->tags).tags.size() <= ask->tags.size());
  }
}

// One line for each request, when the input arrives in pieces of this size.
std::string transcript(std::string_view input, std::string_view key, std::size_t piece_size) {
  const bool may_be_admitted = input.find(key) != std::string_view::npos;
  serf::RequestReader reader{serf::AuthKey(key)};
  std::string out;
  for (std::size_t at = 0; at < input.size(); at += piece_size) {
    std::string_view piece = input.substr(at, piece_size);
    while (!piece.empty()) {
      const bool was_admitted = reader.is_admitted(), had_failed = reader.has_failed();
      const auto request = reader.next(piece);
      QUORUMOR_ASSERT(may_be_admitted || !reader.is_admitted());
      if (!request) continue;
      const auto* const decided = std::get_if<serf::Decided>(&request->action);
      QUORUMOR_ASSERT(!had_failed && (decided != nullptr || (was_admitted && reader.is_admitted())));
      check_action(request->action);
      out += std::to_string(request->seq) + " " + std::to_string(request->action.index()) + " " +
             (decided != nullptr ? decided->error : "") + "\n";
    }
  }
  return out;
}

void convert(std::string_view text) {
  const auto converted = convert_serf_config({{"FILE", std::string(text)}});
  if (!converted) return;
  for (const std::string& note : converted.value().notes) QUORUMOR_ASSERT(note == one_line(note));
  const auto given = parse_config(converted.value().toml, "FILE");
  QUORUMOR_ASSERT(given && resolve_settings(given.value(), {}));
}

}  // namespace

FUZZ_TARGET(serf) {
  const std::size_t chosen = fuzz::choose(input, 3);
  const std::string_view text = as_text(input);
  if (chosen == 2) return convert(text);
  const std::string_view key = chosen == 1 ? kSesame : "";
  QUORUMOR_ASSERT(transcript(text, key, text.size()) == transcript(text, key, 1));
}
