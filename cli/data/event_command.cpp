// `event` sends an event and follows the upload of a large payload. `payloads` shows the payloads of a node.
#include "base/backoff.h"
#include "base/duration_text.h"
#include "cli/client/asking.h"
#include "cli/cluster/access_command.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/suggestions.h"
#include "cli/common/table.h"
#include "cli/data/payload_io.h"
#include "services/events/operations.h"
#include "services/operations/url_query.h"
#include "services/payloads/operations.h"
#include "wire/event_names.h"
#include "wire/limits.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <thread>

namespace quorumor {
namespace {

struct EventFlags {
  std::string dir, name, ttl = "60s", timeout = "30s";
  std::optional<std::string> zone;
  PayloadSource payload;
  bool json = false, needs_quorum = false, shows_progress = false, no_wait = false;
};

struct PayloadsFlags {
  std::string dir, root;
  bool json = false;
};

// As every other time on this command line; a number alone is seconds, as it always was here.
Fallible<std::chrono::milliseconds> read_ttl(const std::string& text) {
  const auto with_unit = parse_duration(text);
  double seconds = 0;
  const char* const end = text.data() + text.size();
  const auto [last, error] = std::from_chars(text.data(), end, seconds);
  const bool is_number = error == std::errc{} && last == end;
  if (with_unit && *with_unit >= 1ms && *with_unit <= 1h)
    return std::chrono::floor<std::chrono::milliseconds>(*with_unit);
  if (is_number && seconds >= 0.001 && seconds <= 3600.0) {  // nan is neither
    return std::chrono::milliseconds{static_cast<std::int64_t>(seconds * 1000)};
  }
  return misuse("--ttl '" + text + "' is not a time from 1ms to 1h (3600 seconds), such as 30s");
}

std::string percent_of(std::size_t part, std::size_t whole) {
  return std::to_string(100 * part / std::max<std::size_t>(whole, 1)) + "%";
}

// On standard error: one line that a terminal redraws, otherwise a line for each step.
class UploadProgress {
 public:
  explicit UploadProgress(bool is_wanted) : is_on_(is_wanted || is_terminal_) {}
  UploadProgress(const UploadProgress&) = delete;
  UploadProgress& operator=(const UploadProgress&) = delete;
  ~UploadProgress() {
    if (is_terminal_ && !shown_.empty()) std::fputs("\n", stderr);
  }

  void show(std::size_t uploaded, std::size_t size) {
    std::string line =
        "Uploaded " + format_bytes(uploaded) + " of " + format_bytes(size) + " (" + percent_of(uploaded, size) + ")";
    if (!is_on_ || line == shown_) return;
    std::fprintf(stderr, is_terminal_ ? "\r%s\x1b[K" : "%s\n", line.c_str());
    shown_ = std::move(line);
  }

 private:
  bool is_terminal_ = ::isatty(STDERR_FILENO) != 0;
  bool is_on_;
  std::string shown_;
};

Fallible<bool> is_alone(const std::string& dir, const std::string& zone) {
  if (!zone.empty()) {
    BOOST_OUTCOME_TRY(const auto members, ask_members(dir));
    return std::ranges::none_of(members, [&](const api::Member& member) {
      return member.zone == zone && !member.self && !member.failed &&
             (member.state == "alive" || member.state == "suspect");
    });
  }
  BOOST_OUTCOME_TRY(const auto status, ask_status(dir));
  const std::size_t live = api::value_at(status.counts, "alive") + api::value_at(status.counts, "suspect");
  return live <= status.failed.alive + 1;
}

// Returns when other members hold every byte.
Fallible<void> wait_for_upload(const EventFlags& o, const std::string& root, Duration delay) {
  using Steady = std::chrono::steady_clock;
  constexpr Backoff::Range kPollPauses{5ms, 200ms};
  const Duration timeout = parse_duration(o.timeout).value_or(Duration{});
  UploadProgress progress(o.shows_progress);
  std::size_t uploaded = 0;
  auto until = Steady::now() + delay + timeout;
  for (Backoff backoff;;) {
    BOOST_OUTCOME_TRY(const auto all, call_agent(o.dir, GetPayloads{}));
    const auto own =
        std::find_if(all.begin(), all.end(), [&](const api::HeldPayload& one) { return one.root == root; });
    if (own == all.end()) return fail("the event expired before members had fetched its payload; use a longer --ttl");
    progress.show(own->uploaded, own->size);
    if (own->uploaded >= own->size) return success();
    if (std::exchange(uploaded, own->uploaded) < own->uploaded) until = Steady::now() + timeout;
    if (Steady::now() >= until) {
      return fail("the event is sent, but its upload has stood at " + percent_of(uploaded, own->size) + " for " +
                  o.timeout +
                  "; members can fetch it until the TTL ends; check `quorumor reachability` and the TCP port");
    }
    std::this_thread::sleep_for(backoff.next(kPollPauses));
  }
}

std::string signer_count_text(const api::SignerCount& count) {
  if (count.repeated) {
    return "Sent: the same event already had its " + text(count.needed) +
           " signers, so this one is not delivered again.\n"
           "To repeat it, change the payload, or wait until the earlier events' TTL is over.\n";
  }
  std::string out = "Sent: the event has " + text(count.found) + " of " + text(count.needed) + " signers";
  if (count.found >= count.needed) return out + ". Members with this node's rule now deliver it.\n";
  return out +
         " at this node, and waits.\nThe other signers must send exactly the same name and payload within the TTL.\n" +
         complete_suggestions("`quorumor signers` lists the waiting events with their payloads.\n");
}

// This node knows only its own rules, and nothing about deliveries elsewhere.
std::string sent_event_text(const SendUserEvent& event, const api::EventSent& sent) {
  if (sent.signers) return signer_count_text(*sent.signers);
  const std::string who = event.zone ? "members of the zone " + *event.zone : "members";
  if (!event.quorum)
    return "Sent: " + who + " that receive the event within its TTL deliver it, if their rules allow it.\n";
  return "Signed: " + who +
         " deliver the event if a quorum signs the same name and payload within the TTL, and their rules allow it.\n";
}

Fallible<int> send_event(const EventFlags& o) {
  BOOST_OUTCOME_TRYV(check_sendable_name(o.name));
  BOOST_OUTCOME_TRY(const auto ttl, read_ttl(o.ttl));
  BOOST_OUTCOME_TRY(const std::string zone, o.zone ? parse_zone(*o.zone) : std::string());
  BOOST_OUTCOME_TRY(std::string payload, read_payload(o.payload));
  SendUserEvent event{o.name, ttl, o.needs_quorum, {}, make_payload(std::move(payload))};
  if (!zone.empty()) event.zone = zone;
  BOOST_OUTCOME_TRY(const std::string answer, send_to_agent(o.dir, request_of(event)));
  BOOST_OUTCOME_TRY(const auto sent, read_answer<api::EventSent>(answer));
  boost::json::object out = api::to_object(sent);
  if (sent.refused_by) warn_of_own_rule(*sent.refused_by, "user:" + o.name);
  if (sent.untrusted) {
    warn("this node has neither the role ops nor keymaster, so other members run a handler for the event only if " +
         std::string(o.needs_quorum ? "a signer has such a role, or if " : "") +
         "an [[allow]] rule there admits this node");
  }
  const Duration delay = std::chrono::milliseconds(static_cast<std::int64_t>(sent.delay_ms.value_or(0)));
  std::string done = sent_event_text(event, sent);
  if (delay >= 1s) {
    done += "This node is above its rate, so the event waits in its outbox for about " +
            to_text(Duration{std::chrono::round<std::chrono::seconds>(delay)}) + ".\n";
  }
  // Members fetch the payload of a quorum event only when it has its quorum, so that is not waited for.
  if (o.needs_quorum || !sent.root) return print_answer(o.json, done, out);
  BOOST_OUTCOME_TRY(const bool has_no_receiver, is_alone(o.dir, zone));
  const bool waits = !o.no_wait && !has_no_receiver;
  if (waits) {
    BOOST_OUTCOME_TRYV(wait_for_upload(o, *sent.root, delay));
  }
  out["uploaded"] = waits;
  const char* const where =
      waits ? "Other members hold the whole payload.\n" : "Members fetch the payload from this node.\n";
  return print_answer(o.json, done + where, out);
}

Fallible<int> show_payloads(const PayloadsFlags& o) {
  if (!o.root.empty()) {
    if (o.json) return misuse("--get prints the payload itself; leave out --json");
    BOOST_OUTCOME_TRY(const auto bytes, send_to_agent(o.dir, request_of(GetPayload{o.root})));
    return print_payload(bytes);
  }
  BOOST_OUTCOME_TRY(const auto all, call_agent(o.dir, GetPayloads{}));
  if (o.json) return print_all(api::json_text(all) + "\n");
  const auto row_of = [](const api::HeldPayload& one) {
    return Row{text(one.root), text(one.member) + (one.own ? "*" : ""), format_bytes(one.size),
               percent_of(one.held, one.size), one.own ? percent_of(one.uploaded, one.size) : "-"};
  };
  if (all.empty()) return print_all("This node holds no large payloads.\n");
  return print_all(render_table({"ROOT", "FROM", "SIZE", "HELD", "UPLOADED"}, api::list_of(all, row_of)));
}

}  // namespace

void add_event_command(CLI::App& app, Chosen& chosen) {
  const auto o = add_question<EventFlags>(app, chosen, "event", "Send an event to all members", send_event);
  auto* c = app.get_subcommand("event");
  c->add_option("NAME", o->name, kEventNameRule)->required();
  add_payload_source(c, o->payload, "PAYLOAD", "At most 16 MiB; optional");
  c->add_option("--ttl", o->ttl, "How long members pass the event on: 1ms to 1h, such as 30s")->capture_default_str();
  c->add_flag("--quorum", o->needs_quorum,
              "Sign the event, and deliver it only when an event quorum has signed the same name and payload. That "
              "takes at least two members");
  c->add_option_function<std::string>(
      "--zone", [o](const std::string& zone) { o->zone = zone; },
      "Deliver only to the members of this zone, in this pool");
  c->add_flag("--progress", o->shows_progress, "Show the upload's progress even if standard error is no terminal");
  c->add_option("--timeout", o->timeout, "Exit 1 if the upload makes no progress for this long")
      ->capture_default_str()
      ->check(duration_between(1ms, 1h));
  c->add_flag("--no-wait", o->no_wait, "Do not wait for the upload");
  c->footer(
      "The command returns when the event is on this node's disk.\n"
      "Members fetch a payload of more than 512 bytes in chunks. The command waits until they hold all of it,\n"
      "unless this node is alone or --quorum is given.\n"
      "Members see it with `quorumor events`. Put '--' before a payload that begins with '-':\n"
      "  quorumor event --dir n1 -- deploy --force");
}

void add_payloads_command(CLI::App& app, Chosen& chosen) {
  const auto o = add_question<PayloadsFlags>(app, chosen, "payloads",
                                             "List the large payloads that this node holds or fetches", show_payloads);
  auto* c = app.get_subcommand("payloads");
  c->add_option("--get", o->root, "Print the payload with this root instead");
  c->footer(
      "HELD is the part that this node has verified. UPLOADED is the part of an own payload (*) that others have.");
}

}  // namespace quorumor
