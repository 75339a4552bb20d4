// Members as Serf's clients see them: one for each name, with Serf's status words, filters and records.
#pragma once

#include "agent/serf/message_pack.h"
#include "base/failure.h"
#include "membership/parts/results/stats.h"
#include "services/events/selection.h"

#include <map>
#include <memory>

namespace re2 {
class RE2;
}

namespace quorumor::serf {

struct ListedMember {
  NodeId id{};
  Generation generation{};
  Endpoint endpoint{};
  Tags tags{};
  std::string_view status{};  // "alive", "leaving", "left", "failed", or "none" until this node has heard the member
  std::uint8_t protocol = 0;
  bool is_superseded = false;
};
using MemberList = std::map<std::string, ListedMember>;  // by name

// Skips a member without an address. Of several with one name, the holder wins, and then the newest live process.
void add_member(MemberList& list, const MemberView& member, bool is_node_leaving);
Packed pack_member(const std::string& name, const ListedMember& member);
Packed pack_texts(const std::map<std::string, std::string>& texts);

// A regular expression in Go's syntax. Members choose the texts, so matching takes linear time. As in Serf, it may
// match any part of a text.
class Pattern {
 public:
  static Fallible<Pattern> compile(const std::string& expression);
  bool matches(std::string_view text) const;
  bool is_wildcard() const;  // `.*` or empty

 private:
  std::shared_ptr<const re2::RE2> compiled_;
};
using TagPatterns = std::map<std::string, Pattern>;  // a missing tag counts as ""

struct MemberPatterns {
  std::optional<Pattern> name{}, status{};
  TagPatterns tags{};

  bool matches(const std::string& member_name, const ListedMember& member) const;
};

// The members that a query asks. No member evaluates another's expression, so patterns become lists of values.
Selection select_members(const MemberList& members, std::vector<std::string> names, TagPatterns tags);

}  // namespace quorumor::serf
