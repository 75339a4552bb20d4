#include "cli/authority/node_source.h"

#include "cli/authority/authority_commands.h"
#include "cli/client/asking.h"
#include "cli/client/closures.h"
#include "cli/common/answer.h"
#include "cli/common/value_options.h"
#include "membership/table/floor_record.h"
#include "node/io/store/given_renewals.h"
#include "node/io/store/old_formats/first_ring.h"
#include "node/io/store/old_formats/first_snapshot.h"
#include "node/io/store/state_directory.h"
#include "pki/files/file_kind.h"
#include "pki/files/later_format.h"
#include "pki/times.h"
#include "services/admission/admission_book.h"
#include "services/admission/issued.h"
#include "services/keys/keymaster/keys_json.h"
#include "services/keys/keymaster/operations.h"
#include "services/renewal/operations.h"
#include "services/succession/bans.h"
#include "services/succession/order/root_change.h"
#include "services/succession/order/succession.h"
#include "services/views/operations.h"
#include "services/views/view_log.h"

#include <boost/json/serialize.hpp>

#include <sys/stat.h>
#include <unistd.h>

namespace quorumor {
namespace {

struct ExportedFile {
  const char* name;
  bool (*decodes)(const ClusterId&, Bytes);
  bool is_dispensable = false;  // the agent ignores it if it is damaged
};

bool is_renewal_list(const ClusterId& /*cluster*/, Bytes file) { return decode_renewals(file).has_value(); }

// All are public. Never add `identity`, `ring`, `state` or `pending`.
constexpr ExportedFile kExportedFiles[] = {
    {"verdicts", [](const ClusterId& id, Bytes file) { return decode_verdicts(id, file).has_value(); }},
    {"members", [](const ClusterId& id, Bytes file) { return decode_stored_members(id, file).has_value(); }},
    {"credential", [](const ClusterId&, Bytes file) { return decode_bundle(file).has_value(); }},
    {"admissions", [](const ClusterId& id, Bytes file) { return AdmissionBook::decode(id, file).has_value(); }},
    {"issued", [](const ClusterId& id, Bytes file) { return Issued::decode(id, file).has_value(); }},
    {"succession", [](const ClusterId&, Bytes file) { return Succession::decode(file) != nullptr; }},
    {"views", [](const ClusterId& id, Bytes file) { return ViewLog::decode(id, file).has_value(); }},
    {"bans", [](const ClusterId& id, Bytes file) { return Bans::decode(id, file).has_value(); }},
    {"renewals", is_renewal_list, true},
    {kGivenRenewalsFile, is_renewal_list, true},
};
constexpr std::size_t kNodeFileBytesMax = std::max({kVerdictBytesMax, kMemberLogBytesMax, kRenewalsBytesMax});
constexpr std::chrono::hours kExportFresh{24};

struct ExportOptions {
  std::string dir, out, passphrase_file;
  bool json = false;
};

boost::json::object fields_of(const boost::json::object& all, std::initializer_list<std::string_view> names) {
  boost::json::object out;
  for (const std::string_view name : names) {
    if (const boost::json::value* const value = all.if_contains(name)) out[name] = *value;
  }
  return out;
}

// A running agent writes `members` only every few seconds, and that file does not say who answers.
Fallible<void> add_agent_parts(const std::string& dir, NodeExport& out) {
  BOOST_OUTCOME_TRY(const auto status, ask_status(dir));
  BOOST_OUTCOME_TRY(const auto members, ask_members(dir));
  if (const auto account = ask_admissions(dir)) {
    out.parts["account"] = to_vector(as_bytes(encode_account(account.value())));
  }
  if (const auto held = call_agent(dir, GetHeldRenewals{}); held && !held.value()->empty()) {
    out.parts["renewals"] = to_vector(bytes_of(held.value()));
  }
  boost::json::array listed;
  for (const auto& member : members) {
    listed.emplace_back(fields_of(member.source, {"id", "name", "state", "self", "failed", "lapsed", "superseded"}));
  }
  boost::json::object answers;
  answers["status"] = fields_of(status.source, {"cluster", "joined", "protocol", api::kViewsSection});
  answers["members"] = std::move(listed);
  if (const auto view = call_agent(dir, GetView{})) answers["view"] = api::to_json(view.value());
  if (const auto keys = ask_for(dir, GetKeys{})) answers["keys"] = fields_of(keys.value().source, {"epochs"});
  out.parts["agent"] = to_vector(as_bytes(boost::json::serialize(answers)));
  return success();
}

// A link that appears after this check gains nothing, because only content that decodes is exported.
Fallible<std::optional<ByteVector>> read_unlinked_file(const std::string& dir, const char* name, std::size_t limit) {
  const std::filesystem::path path = std::filesystem::path(dir) / name;
  std::error_code ignored;
  if (std::filesystem::is_symlink(path, ignored))
    return fail(path.string() + " is a symbolic link, which no agent writes; remove it, or use another node");
  return read_file(path, limit, Privacy::open);
}

// A node has only the files that it needs.
Fallible<NodeSource> read_directory_source(const std::string& dir) {
  NodeSource out;
  out.time = wall_from_seconds(unix_seconds(wall_now()));
  out.place = dir;
  out.is_directory = true;
  static_cast<void>(add_agent_parts(dir, out));  // the files are enough; read second, they are at least as new
  for (const ExportedFile& file : kExportedFiles) {
    BOOST_OUTCOME_TRY(auto bytes, read_unlinked_file(dir, file.name, kNodeFileBytesMax));
    if (out.find(file.name) != nullptr) continue;  // the agent's is newer
    if (bytes && file.is_dispensable && !file.decodes({}, *bytes)) {
      warn(out.name_of(file.name) + (later_format_name(*bytes) ? " has a later format and is" : " is damaged and") +
           " left out; use another node, or a removed role may return");
    } else if (bytes) {
      if (const auto later = later_format(out.name_of(file.name), *bytes)) return *later;
      out.parts[file.name] = std::move(*bytes);
    }
  }
  return out;
}

// The file `members` also holds tags and the node's live events, which are the applications' data.
Fallible<void> strip_member_data(const ClusterId& cluster, NodeSource& node) {
  const auto part = node.parts.find("members");
  if (part == node.parts.end()) return success();
  auto log = decode_stored_members(cluster, part->second);
  if (!log) return fail(node.name_of("members") + " is damaged; use another node");
  Snapshot held = std::move(log.value().snapshot), kept;
  kept.members = std::move(held.members);
  kept.floors = std::move(held.floors);
  for (SnapshotRecord& member : kept.members) {
    // A forgotten member's record has its credential in `body`, and the authority does not need its core.
    (is_floor_record(member) ? member.core : member.body).clear();
  }
  part->second = encode_members(cluster, kept);
  return success();
}

// A signed order is secret until it is carried out. A proposal only needs to know that one is waiting.
// The order of a pinned root may wait although its term has no higher number.
Fallible<void> strip_waiting_signatures(const Term& term, NodeSource& node) {
  const auto part = node.parts.find("succession");
  if (part == node.parts.end()) return success();
  const SuccessionPtr order = Succession::decode(part->second);
  if (!order) return fail(node.name_of("succession") + " is damaged; use another node");
  if (order->term().is_same_term(term)) return success();
  SuccessionHead head = order->head();
  for (SuccessionOrder& one : std::span(head.orders).subspan(first_proposed_order(head))) one.signatures.clear();
  part->second = to_vector(Succession::assemble(std::move(head), order->body())->file());
  return success();
}

// Only a sealed ring needs the file `identity`. A copy may have lost its modes.
Fallible<std::optional<Keyring>> read_copied_ring(const std::string& dir, const ClusterId& term) {
  BOOST_OUTCOME_TRY(auto bytes, read_unlinked_file(dir, "ring", 2 * kRingBytesMax));
  if (!bytes) return std::optional<Keyring>{};
  const WipedBytes secret(std::move(*bytes));
  if (const auto later = later_format(dir + "/ring", secret.view())) return *later;
  auto ring = decode_stored_ring(term, secret.view());
  if (ring) return std::optional<Keyring>(std::move(ring).value());
  if (ring.error() == RingError::wrong_cluster) return std::optional<Keyring>{};  // of a former term
  return fail(dir + "/ring is damaged, or sealed; a copy of a sealed directory also needs its sealed file identity");
}

// A user who can write there could replace a file by a link to a secret of root.
Fallible<void> refuse_root_in_foreign_directory(const std::string& dir) {
  struct stat status {};
  const bool is_roots =
      ::stat(dir.c_str(), &status) == 0 && status.st_uid == 0 && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0;
  if (::geteuid() != 0 || is_roots) return success();
  return check_private_directory(dir);
}

Fallible<int> export_node(const ExportOptions& o) {
  BOOST_OUTCOME_TRYV(refuse_root_in_foreign_directory(o.dir));
  BOOST_OUTCOME_TRYV(check_output_place(o.out, kExportMagic, kExportBytesMax, "an export"));
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({o.passphrase_file, {}}));
  BOOST_OUTCOME_TRY(NodeSource node, read_directory_source(o.dir));
  BOOST_OUTCOME_TRY(const Bundle bundle, node.bundle());
  BOOST_OUTCOME_TRYV(evidence_of(bundle.cluster(), node));  // damage must show here, and not at the authority
  for (const ExportedFile& file : kExportedFiles) {
    const ByteVector* const part = node.find(file.name);
    if (part != nullptr && !file.decodes(bundle.cluster(), *part)) return node.damage_in(file.name);
  }
  // A growing file may end with bytes that no decoder has checked.
  if (const ByteVector* const part = node.find("verdicts")) node.parts["verdicts"] = to_plain_verdicts(*part);
  BOOST_OUTCOME_TRYV(strip_member_data(bundle.cluster(), node));
  BOOST_OUTCOME_TRYV(strip_waiting_signatures(bundle.authorities().term(), node));
  BOOST_OUTCOME_TRYV(add_epoch_part(node, passphrase));
  const CarriedOut place{o.out, true};
  BOOST_OUTCOME_TRYV(write_carried(place, "EXPORT", encode_export(node)));
  const bool is_running = node.find("agent") != nullptr;
  return print_answer_beside(place, o.json,
                             "Wrote " + (place.is_standard() ? "the export" : o.out) +
                                 " (no secret). Give it to --from at the authority.\n" +
                                 (is_running ? "" : "No agent answers in " + o.dir + ", so it may be out of date.\n"),
                             {{"file", o.out}, {"running", is_running}});
}

}  // namespace

std::optional<api::AgentAnswers> NodeSource::agent() const {
  const ByteVector* const part = find("agent");
  if (part == nullptr) return std::nullopt;
  return api::from_json<api::AgentAnswers>(parse_or_null(as_text(*part)));
}

Fallible<Bundle> NodeSource::bundle() const {
  const ByteVector* const part = find("credential");
  if (const ByteVector* const file = part == nullptr ? find("file") : nullptr) {
    if (const auto mistake = wrong_kind(place, *file, FileKind::node_export)) return *mistake;
  }
  if (part == nullptr) return fail(place + " has no credential; give the directory or the export of a member");
  auto decoded = decode_bundle(*part);
  if (!decoded) return fail(name_of("credential") + " is damaged; use another node");
  return std::move(decoded).value();
}

Fallible<void> add_epoch_part(NodeSource& node, const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(const Bundle bundle, node.bundle());
  std::optional<Keyring> ring;
  if (may_exist(std::filesystem::path(node.place) / "identity")) {
    BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(node.place));
    BOOST_OUTCOME_TRY(const bool is_sealed, directory.is_sealed());
    if (is_sealed && !passphrase) {
      node.parts["sealed"] = {};
      return success();
    }
    BOOST_OUTCOME_TRYV(directory.unlock(passphrase));
    BOOST_OUTCOME_TRY(ring, directory.ring(bundle.cluster()));
  } else {
    BOOST_OUTCOME_TRY(ring, read_copied_ring(node.place, bundle.authorities().term_id()));
  }
  if (const Keyring::Entry* const epoch = ring ? ring->newest_with_key() : nullptr) {
    node.parts["epoch"] = encode_announcement(epoch->announcement.announcement);
  }
  return success();
}

Fallible<NodeSource> read_source(const std::string& from) {
  std::error_code ignored;
  if (std::filesystem::is_directory(from, ignored)) return read_directory_source(from);
  if (!is_stream_place(from) && !may_exist(from)) {
    return fail(from + " does not exist; give --from the file that `quorumor export --out FILE` writes on a node");
  }
  BOOST_OUTCOME_TRY(ByteVector content, read_carried(from, kExportBytesMax));
  NodeSource out;
  out.place = input_name(from);
  auto exported = decode_export(content);
  if (!exported) {
    out.parts["file"] = std::move(content);
    return out;
  }
  static_cast<NodeExport&>(out) = std::move(*exported);
  for (const ExportedFile& file : kExportedFiles) {
    const ByteVector* const part = out.find(file.name);
    if (part == nullptr) continue;
    if (const auto later = later_format("the part '" + std::string(file.name) + "' of " + out.place, *part))
      return *later;
  }
  if (out.time + kExportFresh < wall_now()) {
    warn(out.place + " is from " + to_text(out.time) + ", and lacks all later changes; export again if there were any");
  }
  return out;
}

void add_export_command(CLI::App& app, Chosen& chosen) {
  auto* c = app.add_subcommand("export", "Write what the authority's --from needs into one file, without secrets");
  const auto o = std::make_shared<ExportOptions>();
  add_node_directory(c, o->dir, "A member's directory, running or not; a running keymaster knows most")->required();
  add_path(c, "--out", o->out, "Where to write the export, as text ('-': standard output)")->required();
  add_path(c, "--passphrase-file", o->passphrase_file,
           "File with the passphrase of a sealed node; only an export for `root propose` needs it");
  c->footer(
      "The file is not signed, so carry it over a path that you trust.\n"
      "Run it as the agent's user.\n"
      "Example:\n  quorumor export --dir /var/lib/quorumor --out cluster.export");
  run_with(c, o, chosen, export_node);
}

}  // namespace quorumor
