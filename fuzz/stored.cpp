// The start of a node with any content in a file that a service declares. The input is the file's name, a line break
// and the content, whose checksum is repaired. A file that passes the service's check must not end the process.
#include "declared.h"
#include "fuzz/conversation/conversation.h"
#include "input.h"
#include "services/addresses/addresses.h"
#include "services/events/outbox_file.h"
#include "services/keys/keymaster/isolation.h"
#include "services/keys/protection/history_file.h"
#include "services/revocation/verdict_file.h"
#include "services/succession/root_endorsements.h"
#include "sim/memo/memo.h"
#include "sim/world/formed.h"
#include "standby_root.h"
#include "target.h"
#include "wire/renewals.h"

using namespace quorumor;

namespace {

struct StoredFormat {
  std::string_view name;
  std::string_view checksum_domain;  // empty: the file has no checksum
  // Needed if StoredFile::is_sound passes everything, because the service ignores a damaged file.
  bool (*decodes)(const sim::World&, Bytes) = nullptr;
};

constexpr StoredFormat kStoredFormats[] = {
    {"addresses", "quorumor addresses",
     [](const sim::World& world, Bytes file) { return Addresses::decode(world.cluster(), file).has_value(); }},
    {"admissions", "quorumor admissions"},
    {"bans", "quorumor bans"},
    {"foreign-revocations", "quorumor foreign revocations"},
    {"isolation", "quorumor isolation",
     [](const sim::World& world, Bytes file) { return Isolation::decode(world.cluster(), file).has_value(); }},
    {"issued", "quorumor issued"},
    {"outbox", "quorumor outbox",
     [](const sim::World& world, Bytes file) { return decode_outbox(world.cluster(), file).has_value(); }},
    {"parameters", "quorumor parameters",
     [](const sim::World& world, Bytes file) {
       const auto history = decode_history(world.cluster(), file);
       QUORUMOR_ASSERT(!history || equal(encode_history(world.cluster(), *history), file));
       return history.has_value();
     }},
    {"renewals", "quorumor renewals", [](const sim::World&, Bytes file) { return decode_renewals(file).has_value(); }},
    {"root-endorsements", "",
     [](const sim::World& world, Bytes file) {
       return !verified_root_endorsements(fuzz::head_signed_by_standby(world), file).empty();
     }},
    {"state", "quorumor state file"},
    {"succession", "quorumor succession file"},
    {"verdicts", "quorumor verdicts",
     [](const sim::World& world, Bytes file) { return decode_verdicts(world.cluster(), file).has_value(); }},
    {"views", "quorumor view log"},
    {"votes", "quorumor vote file"},
};

// The node has the identity of the liar's peer, from whose disk most seeds come.
void start_with_file(sim::World& world, const StoredFile& file, Bytes content) {
  world.set_recording(false);
  world.set_parameters({.features = kViews | kVoters});
  world.set_signed_zones(true);
  world.set_edit_options([](sim::World::Index, CoreOptions& options) {
    options.service_options.emplace_back(ForeignPools{fuzz::far_pool_of_scenes()});
  });
  sim::start_formed(world, 2, Config::local(), 2, 2, 2);
  world.crash(fuzz::kLiarsPeer);
  world.put_file(fuzz::kLiarsPeer, slot_of(file), content);
  world.start(fuzz::kLiarsPeer);
  world.run_for(200ms);
  fuzz::note_outcome(world.trace_hash());
}

// True if the service's decoder accepts the content.
bool try_stored_file(const StoredFile& file, Bytes given) {
  const auto* const format = std::ranges::find(kStoredFormats, file.name, &StoredFormat::name);
  if (format == std::end(kStoredFormats) || given.empty() || given.size() > file.bytes_max) return false;
  const auto checksum = [format](Bytes body) { return hash(format->checksum_domain, {body}); };
  const ByteVector content = format->checksum_domain.empty() ? to_vector(given) : fuzz::with_checksum(given, checksum);
  sim::World world(fuzz::kConversationSeed, sim::kChainLinksShort);
  const auto decodes = [&](Bytes bytes) {
    return format->decodes != nullptr ? format->decodes(world, bytes) : file.is_sound(world.cluster(), bytes);
  };
  QUORUMOR_ASSERT(!decodes(as_bytes("damaged")));
  const bool is_accepted = decodes(content);
  if (file.is_sound != nullptr ? file.is_sound(world.cluster(), content) : is_accepted)
    start_with_file(world, file, content);
  return is_accepted;
}

}  // namespace

FUZZ_TARGET(stored) {
  sim::set_fast_crypto(true);
  for (const ServiceDeclaration* const service : declared_services()) {
    if (!service->file) continue;
    const std::string name(service->file->name);
    const bool is_accepted =
        as_text(input).starts_with(name + '\n') && try_stored_file(*service->file, input.subspan(name.size() + 1));
    if (fuzz::declared().is_wanted)
      fuzz::declared().is_accepted[std::string(service->name) + ": file " + name] |= is_accepted;
  }
}
