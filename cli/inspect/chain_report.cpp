#include "cli/inspect/chain_report.h"

#include "base/text.h"
#include "cli/common/table.h"
#include "crypto/keys/announcement.h"
#include "defense/quorum/committee.h"

#include <boost/json/array.hpp>

#include <algorithm>

namespace quorumor {
namespace {

ChainReport chain_refused(const std::string& reason) {
  return {false, "NOT PROVED: " + printable(reason) + ".\n", {{"follows", false}, {"reason", reason}}};
}

// The chain can raise the size and the default beta, but never lower them.
std::optional<std::size_t> liars_assumed(const LiarBound& bound, const AgreedView& last) {
  if (bound.liars || !bound.members) return bound.liars;
  return tolerated_liars(std::max(*bound.members, last.members.size()),
                         std::max(last.beta_ppm, ClusterParameters{}.beta_ppm));
}

// Why the first view can be trusted, or why not.
std::string anchor_text(const CheckedChain& chain, std::optional<std::size_t> liars) {
  if (chain.is_ordered) return "the authority has signed view " + to_string(chain.views.front().number);
  const std::size_t count = chain.vouchers.size();
  const std::string vouch = std::to_string(count) + (count == 1 ? " admitted member has" : " admitted members have") +
                            " signed this chain" + (count == 0 ? "" : " (" + comma_list(chain.vouchers) + ")");
  if (count == 0) return vouch + "; check that --authority is that of the chain's cluster";
  if (!liars) return vouch + ", and the file cannot tell how many may lie; give --members N or --liars B";
  if (count > *liars) return vouch + ", and at most " + std::to_string(*liars) + " may lie";
  return vouch + ", but " + std::to_string(*liars) + " may lie; export it again after the next view change";
}

}  // namespace

ChainReport report_chain(Bytes file, const TrustedAuthority& authority, const LiarBound& bound) {
  const auto decoded = decode_view_chain(file);
  if (!decoded) return chain_refused("the chain is damaged, or of another version");
  if (const auto refusal = authority.refusal(decoded->endorsements)) return chain_refused(*refusal);
  const auto checked = check_view_chain(*decoded, authority.key);
  if (!checked) return chain_refused(checked.error().message);
  const CheckedChain& chain = checked.value();
  const auto liars = liars_assumed(bound, *chain.last);
  const bool is_proved = chain.is_ordered || (liars && chain.vouchers.size() > *liars);

  std::vector<Row> rows;
  boost::json::array views;
  for (const CheckedChain::Entry& view : chain.views) {
    const std::string votes = std::to_string(view.signers) + " of " + std::to_string(view.voters);
    rows.push_back({to_string(view.number), std::to_string(view.members), view.leader, rows.empty() ? "-" : votes});
    views.push_back(boost::json::object{{"view", to_string(view.number)},
                                        {"token", view.number.token()},
                                        {"size", view.members},
                                        {"leader", view.leader},
                                        {"signers", view.signers},
                                        {"voters", view.voters}});
  }
  const std::string anchor = anchor_text(chain, liars);
  ChainReport out{is_proved, render_table({"VIEW", "MEMBERS", "LEADER", "SIGNED BY"}, rows)};
  out.text += (is_proved ? "Proved: " : "NOT PROVED: ") + printable(anchor) + ".\n";
  if (is_proved) {
    out.text += "Each later view has the signatures of a quorum of the view before it. The digest of view " +
                to_string(chain.last->number) + " is\n" + to_hex(chain.last->digest) + " in cluster\n" +
                to_hex(decoded->cluster) + ". Newer views may exist.\n";
  }
  out.json = {{"follows", is_proved}, {"reason", anchor}, {"cluster", to_hex(decoded->cluster)}};
  out.json["term"] = chain.term;
  out.json["ordered"] = chain.is_ordered;
  out.json["vouchers"] = boost::json::array(chain.vouchers.begin(), chain.vouchers.end());
  out.json["liars"] = liars ? boost::json::value(*liars) : boost::json::value();
  out.json["views"] = std::move(views);
  out.json["digest"] = to_hex(chain.last->digest);
  return out;
}

}  // namespace quorumor
