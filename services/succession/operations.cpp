#include "services/succession/operations.h"

#include "services/operations/described.h"
#include "services/operations/route_of.h"
#include "services/succession/bans.h"
#include "services/succession/terms.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kTermNamesMax = 100, kTermNamesInLine = 5;

api::Texts first_names(std::vector<std::string> names) {
  std::ranges::sort(names);
  names.resize(std::min(names.size(), kTermNamesMax));
  return names;
}

std::string names_text(const api::Texts& names, std::size_t count) {
  const std::size_t shown = std::min(names.size(), kTermNamesInLine);
  std::string out;
  for (std::size_t i = 0; i < shown; ++i) out += (i == 0 ? "" : ", ") + names[i];
  return count > shown ? out + " and " + std::to_string(count - shown) + " more" : out;
}

std::optional<std::vector<ByteVector>> records_of(const api::Texts& chain) {
  std::vector<ByteVector> records;
  for (const std::string& text : chain) {
    auto record = from_hex(text);
    if (!record) return std::nullopt;
    records.push_back(std::move(*record));
  }
  return records;
}

boost::json::value term_section(const Services& services) { return api::to_json(GetTerm{}.read(services)); }

CheckResult check_term(const boost::json::value& section) {
  const auto term = api::from_json<api::TermStatus>(section);
  if (term.reason) return {"root", /*is_well=*/false, *term.reason};
  if (!term.root) {
    return CheckResult::warning("root",
                                "not named, so a leaked authority key cannot be replaced; see `quorumor root --help`");
  }
  if (term.other_root_count > 0) {
    return {"root", /*is_well=*/false,
            "another root is obeyed by " + names_text(term.other_root, term.other_root_count)};
  }
  std::string said = term.root->substr(0, 16);
  if (term.root_threshold > 0) {
    said += ", " + std::to_string(term.root_threshold) + " of " + std::to_string(term.root_keys.size()) + " keys";
  }
  said += "; term " + std::to_string(term.number);
  if (term.lacking_root_count > 0) {
    said += "; the root is not yet at " + names_text(term.lacking_root, term.lacking_root_count);
  }
  if (term.awaited_count > 0) said += "; not yet in this term: " + names_text(term.awaited, term.awaited_count);
  if (term.lacks_pinned_signature) said += "; this node still waits for the order that shows its root's signature";
  return {"root", /*is_well=*/true, said,
          /*is_warning=*/term.lacking_root_count + term.awaited_count > 0 || term.lacks_pinned_signature};
}

std::string term_line(const boost::json::value& section) {
  const auto term = api::from_json<api::TermStatus>(section);
  return term.root || term.reason ? check_term(section).text : "none";
}

std::vector<Gauge> term_gauges(const Services& services) {
  const Authorities& held = services.get<Terms>().authorities();
  return {{"term", "The number of this node's term. An order of the root raises it.", held.term().number},
          {"has_root", "1 if this node has a root that can replace the authority.", held.trusted_root() ? 1U : 0U},
          {"open_bans", "Evicted members that this term's order lists, until the new authority has evicted them too.",
           services.get<Bans>().open_ids().size()}};
}

}  // namespace

api::TermStatus GetTerm::read(const Services& services) const {
  const Terms& terms = services.get<Terms>();
  const Terms::Status status = terms.status();
  const Term& term = terms.authorities().term();
  api::TermStatus out{.number = term.number,
                      .authority = to_hex(term.authority),
                      .lacking_root = first_names(status.lacking),
                      .lacking_root_count = status.lacking.size(),
                      .other_root = first_names(status.other_root),
                      .other_root_count = status.other_root.size(),
                      .awaited = first_names(status.awaited),
                      .awaited_count = status.awaited.size(),
                      .reason = api::only_if(!status.trouble.empty(), status.trouble),
                      .lacks_pinned_signature = status.lacks_pinned_signature,
                      .open_bans =
                          api::list_of(services.get<Bans>().open_ids(), [](const NodeId& id) { return to_hex(id); })};
  if (const auto root = terms.authorities().trusted_root()) out.root = to_hex(*root);
  // If the setting `root` differs from the term's root, this node knows only the fingerprint of the root that it obeys.
  if (terms.authorities().pinned_root()) return out;
  out.root_threshold = term.root.threshold;
  out.root_keys = api::list_of(term.root.keys, [](const PublicKey& key) { return to_hex(key); });
  return out;
}

Fallible<void> NameRoot::validate() const {
  if (chain.empty() || chain.size() > kChainRecordsMax || !records_of(chain)) {
    return misuse("chain must be 1 to " + std::to_string(kChainRecordsMax) + " records in hexadecimal");
  }
  return success();
}

Fallible<NoResult> NameRoot::run(const Services& services) const {
  BOOST_OUTCOME_TRYV(validate());
  BOOST_OUTCOME_TRYV(services.get<Terms>().name_root(records_of(chain).value()));
  return NoResult{};
}

Fallible<void> Succeed::begin(const Services& services, Ticket ticket) const {
  return services.get<Terms>().take_order(bytes_of(order), ticket);
}

const ServiceInterface& succession_interface() {
  static const ServiceInterface offered{
      .routes = {route_of<GetTerm>(), route_of<NameRoot>(), route_of<Succeed>()},
      .notices = {{.kind = kTermNotice,
                   .name = "term",
                   .text = "This node has learnt its root, or has entered a new term by an order of the root.",
                   .level = LogLevel::info},
                  {.kind = kTermAlarm,
                   .name = "term_alarm",
                   .text = "A member obeys another root, or the root has begun a term without this node.",
                   .level = LogLevel::error}},
      .gauges = term_gauges,
      .status = {{api::kTermSection, term_section, "root", term_line, check_term}}};
  return offered;
}

}  // namespace quorumor
