// Selects the members for a template, and turns what they say into its values.
//
//  * A value that is refused counts as missing. A member that lacks a value which the template would print is left out,
//    so one member never keeps the others from being listed.
//  * Under a shared secret a name can have two live holders. Then neither is listed, whatever the template prints:
//    otherwise any member could take over another's traffic. A replaced machine is listed once the old one has failed.
//  * An address must mean the member on this machine too, so loopback and link-local addresses are refused.
//  * A member can claim the address of any machine, so it must have answered the agent there, unless it is trusted.
#pragma once

#include "cli/cluster/members_view.h"
#include "cli/render/agent_reader.h"
#include "cli/render/template.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace quorumor::render {

// One option that selects members.
struct FilterTerm {
  std::string value;  // as typed
  MemberFilter filter;
};

struct Selection {
  // By option, such as "--role"; one that may repeat has its check or key too. A member must match all.
  std::map<std::pair<std::string, std::string>, FilterTerm> terms;
  std::optional<MemberFilter> trusted;  // members that are listed at the address that they claim
  bool all = false;                     // also members that are not usable, unless they have left or are evicted
  Values options;                       // service, domain, and perhaps port
};

struct Listing {
  std::vector<Entry> entries;      // sorted by name and id
  std::set<std::string> problems;  // one line for each value or member that is left out
  std::string why_empty;           // set if there is no entry
};

class Lister {
 public:
  // Requires: `form` outlives this object.
  Lister(const Template& form, Selection selection) : form_(form), selection_(std::move(selection)) {}

  Listing list(const Snapshot& snapshot) const;

 private:
  std::vector<std::string> believed_addresses(const api::Member& member, const Snapshot& snapshot) const;

  const Template& form_;
  Selection selection_;
};

}  // namespace quorumor::render
