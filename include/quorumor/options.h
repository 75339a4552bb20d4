// The options with which a node starts.
#pragma once

#include "quorumor/notices.h"

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

// Another cluster whose events and queries this node accepts when a gateway forwards them.
struct AcceptedPool {
  std::string name;       // what UserEvent::origin_pool will say: 1 to 64 of a-z, 0-9, '.', '_' and '-'
  std::string authority;  // the key that founded it, 64 hex digits; `quorumor authority show` prints it
  std::string label;      // its label, from the same command
  std::size_t liars = 1;  // a quorum event from there needs more signers than this
  std::string root{};     // the fingerprint of its root: this node then follows it to a new authority
};

// Which members may send what to this node's callbacks, as an [[allow]] table of an agent (docs/guide/access.md).
struct Allow {
  std::vector<std::string> on;    // such as "user:deploy", "query", "state:service/" or "*"
  std::vector<std::string> from;  // such as "role:ops", "zone:dmz" or "name:web-*"; empty: nobody
  std::size_t signers = 1;        // so many of them must send the same event
};

struct NodeOptions {
  std::string directory;  // the node's state directory
  // Addresses are written as for an agent: HOST[:PORT], with the port 7947 unless given.
  std::vector<std::string> bind;         // also INTERFACE[:PORT]; port 0 picks a free one; empty: all addresses
  std::optional<std::string> advertise;  // where others reach this node; by default found from bind
  std::vector<std::string> join;         // members to join through; also the name of an SRV record
  bool bootstrap = false;                // start a new cluster (needs the keymaster role)
  enum class Preset { lan, wan, local } preset = Preset::lan;
  std::string passphrase_file;  // for a directory sealed by `quorumor node seal`; else empty
  // Events that on_event does not get, by name; `deploy*` stands for all names that begin so. Those of `quorum_events`
  // it gets only if a quorum has signed them (see `propose`), those of `refused_events` never.
  std::vector<std::string> quorum_events, refused_events;
  // What this node says about itself to the others: at most 512 bytes in all. Keys are 1 to 64 letters, digits, '_',
  // '-', '.' or ':'; values are one line of text. Changes by `quorumor tags` are kept in the directory and win.
  std::map<std::string, std::string> tags{};
  // Opens `directory`/agent.sock (mode 0600), as an agent does: then `quorumor members --dir DIRECTORY` and the other
  // commands work on this node. `quorumor leave` also ends the node, which reports `leave_done`, then `stopped`.
  bool admin_socket = false;
  // With `bootstrap`: the members agree on a sequence of views (Node::view).
  bool views = false;
  // Exchange network coordinates. Without them, Node::round_trip knows only this node's own measurements.
  bool coordinates = true;
  std::vector<AcceptedPool> accepted_pools{};  // at most 64; an entry for this node's own cluster is ignored
  // Timings and limits that replace those of the preset, with the names and values of an agent's configuration file:
  // {{"probe_interval", "500ms"}, {"suspicion_mult", "6"}}. Only the protocol's settings exist here, and the minimum
  // protection: {"minimum.beta", "0.2"} withstands 20 % liars, whatever a keymaster announces.
  std::map<std::string, std::string> settings{};
  LogEntry::Level log_level = LogEntry::Level::info;  // the lowest level that Callbacks::on_log gets
  // Callbacks wait in a queue until the program calls Node::dispatch. See also Callbacks::on_overflow.
  bool polled = false;
  // With `bootstrap` and `views`: only members with the role `voter` vote. This node needs that role.
  bool voters = false;
  // A file from `quorumor authority invite`. If `directory` has no credential, Node::start makes an identity and waits
  // until the node is admitted. Later starts work without the file.
  std::string invitation{};
  std::string name{};  // under which the invitation admits this node; empty: the host name
  // After this time (1 ms to 1 h), Node::start throws Error with the reason. Starting again spends no further use.
  std::chrono::milliseconds invitation_timeout = std::chrono::seconds{60};
  // The fingerprint of the root that may replace the authority, 64 hex digits. Empty: the root that the authority
  // names.
  std::string root{};
  std::vector<Allow> allow{};  // at most 64; the first whose `on` matches decides
  // For tests: the running nodes of this process with the same text here form a cluster that needs no files. Each is a
  // keymaster and voter, with a temporary directory that `close` removes. `name` defaults to n1, n2, ..., and `bind` to
  // a free port on 127.0.0.1. Leave `directory`, `invitation`, `join` and `bootstrap` unset.
  std::string test_cluster{};
};

}  // namespace quorumor
