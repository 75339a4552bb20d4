#include "cli/cluster/access_command.h"

#include "base/text.h"
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "services/access/operations.h"

namespace quorumor {
namespace {

struct AccessOptions {
  std::string dir;
  std::optional<std::string> name;
  bool json = false;
};

std::string ability_word(const api::Ability& ability) {
  if (!ability.signers) return "in a quorum";
  if (*ability.signers <= 1) return *ability.signers == 1 ? "yes" : "no";
  return "as one of " + std::to_string(*ability.signers);
}

std::string forwarded_senders_text(const std::vector<api::ForwardedSender>& senders) {
  if (senders.empty()) return {};
  std::vector<Row> rows;
  for (const api::ForwardedSender& sender : senders) {
    if (sender.abilities.empty()) rows.push_back({sender.from, "-", "-", "-", "no handler takes events or queries"});
    for (const api::Ability& one : sender.abilities) {
      rows.push_back({sender.from, one.on, one.handler.value_or("-"), ability_word(one), one.reason});
    }
  }
  return "What members of other pools can do with forwarded events and queries:\n" +
         render_table({"FROM", "ON", "HANDLER", "ALLOWED", "BY"}, rows);
}

void warn_of_open_handlers(const std::string& who, const std::vector<api::Ability>& abilities,
                           std::vector<CheckResult>& out) {
  std::vector<std::string> handlers;
  for (const api::Ability& one : abilities) {
    if (one.handler && one.by_rule && one.signers == 1U) handlers.push_back(*one.handler + " for " + one.on);
  }
  if (handlers.empty()) return;
  out.push_back(CheckResult::warning("access", who + " can run " + comma_list(handlers) + "; see `quorumor access`"));
}

std::string access_text(const api::GetAccess::Result& access) {
  std::string out = "What any member can do on this node:\n";
  if (access.member) {
    out = printable("What " + *access.member + " can do on this node, with " +
                    (access.roles.empty() ? "no role" : "the roles " + comma_list(access.roles)) + " and " +
                    (access.zone.empty() ? "no zone" : "the zone " + access.zone)) +
          ":\n";
  }
  const auto row = [](const api::Ability& one) {
    return Row{one.on, one.handler.value_or("-"), ability_word(one), one.reason};
  };
  out += render_table({"ON", "HANDLER", "ALLOWED", "BY"}, api::list_of(access.abilities, row));
  out += access.leads.empty() ? "It cannot lead.\n" : printable("It can lead: " + comma_list(access.leads)) + ".\n";
  for (const api::InvitationLine& open : access.invitations) {
    out += printable("The invitation " + open.id + " for " + open.pattern + " is open until " + open.expires) + ".\n";
  }
  out += forwarded_senders_text(access.forwarded);
  for (const std::string& warning : access.rule_warnings) out += "Warning: " + printable(warning) + ".\n";
  for (const std::string& warning : access.warnings) out += "Warning: " + printable(warning) + ".\n";
  return out;
}

Fallible<int> show_access(const AccessOptions& o) {
  api::GetAccess request;
  if (o.name) request.name = *o.name;
  BOOST_OUTCOME_TRY(const auto access, call_agent(o.dir, request));
  return print_answer(o.json, access_text(access), api::to_object(access));
}

}  // namespace

std::vector<CheckResult> advise_on_access(const api::GetAccess::Result& any_member) {
  std::vector<CheckResult> out;
  out.reserve(any_member.rule_warnings.size());
  for (const std::string& warning : any_member.rule_warnings) out.push_back(CheckResult::warning("rules", warning));
  warn_of_open_handlers("any member", any_member.abilities, out);
  for (const api::ForwardedSender& sender : any_member.forwarded) {
    if (sender.from.ends_with("/name:*"))
      warn_of_open_handlers("any member of the pool " + sender.pool, sender.abilities, out);
  }
  for (const api::InvitationLine& open : any_member.invitations) {
    if (open.evicted == 0) continue;
    out.push_back(CheckResult::warning("invitation", "an evicted member may return by the invitation " + open.id +
                                                         " until " + open.expires + "; run `quorumor authority close " +
                                                         open.id + " --from EXPORT`"));
  }
  return out;
}

void warn_of_own_rule(const std::string& rule, const std::string& what) {
  warn(printable("this node's own " + rule + " refuses " + what +
                 " from this node, and so will every member with the same "
                 "rule; use a member that the rule allows, or change the rule"));
}

void warn_if_refused_here(const std::string& dir, const std::string& kind, const std::string& name) {
  const auto answer = call_agent(dir, GetOwnAccess{kind, name});
  if (answer && answer.value().refused_by) warn_of_own_rule(*answer.value().refused_by, kind + ":" + name);
}

void add_access_command(CLI::App& app, Chosen& chosen) {
  const auto o = add_question<AccessOptions>(app, chosen, "access",
                                             "Show what a member, or its thief, can make this node do", show_access);
  app.get_subcommand("access")->add_option_function<std::string>(
      "NAME", [o](const std::string& name) { o->name = typed_member(name); },
      "A member's name, or its id (default: any member)");
}

}  // namespace quorumor
