// Passes the root's newest order between two nodes, whatever their terms are and whichever of them dialed.
//
// Nodes of different terms cannot verify each other's credentials, so this connection has no hellos. Each side greets
// with its term and a proof of its identity key, and shows its *head* (the signed orders) if the other side may lack
// it. A side that must obey the head asks for the *body* (the list of members). term_message.h has the frames.
//
// * A node trusts nothing but the root's signatures. They fix the body's size and digest before any of it is read.
// * A node without a root asks for the endorsements of the standby that has named it (root_endorsements.h).
// * The body names all members. So it goes only to a key that it lists, or to a member of the giver's term.
//
// An attacker that knows the cluster's id can still read the orders without their bodies, learn a node's id and key,
// and stall the connections that this node dials to it. It cannot block the dials to the operator's seeds, for which
// the limit is twice as high.
#pragma once

#include "membership/streams/connections.h"
#include "services/succession/term_message.h"
#include "services/succession/terms.h"

#include <functional>
#include <map>

namespace quorumor {

class TermExchange final : private ConnectionUser {
 public:
  static constexpr std::size_t kPerDirectionMax = 8;  // inbound connections, and outbound ones; each may hold one body

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsAuthorities, ReadsIdentity, ReadsSelf,
                                ReadsRing, ReadsTable, UsesServices>;

  // The result of a finished connection. It is reported only if the peer has proven its key.
  struct Outcome {
    std::optional<Endpoint> dialed{};  // empty: the peer dialed
    TermGreeting peer{};
    bool has_given = false;  // this node has sent a whole body
    bool has_taken = false;  // it has received one of a later term
  };
  using Listener = std::function<void(const Outcome&)>;

  TermExchange(const Needs& needs, Connections& connections, Listener listener);

  // False if there is no room, or a connection to that address is under way.
  bool dial(const Endpoint& to, bool is_seed);

 private:
  struct Exchange {
    Connection* connection = nullptr;
    Outcome outcome{};
    bool is_greeted = false;                     // the peer's greeting is verified
    ByteVector unsent{};                         // frames that wait until the connection has drained
    SuccessionPtr shown{};                       // this node's order, if it has shown the head
    std::optional<std::size_t> given{};          // bytes of that order's body sent so far; set once the peer has asked
    bool has_head = false;                       // the peer's head has come
    std::optional<SuccessionHead> wanted{};      // while the peer's body is on its way
    ByteVector body{};                           // the part of the peer's body that has come
    std::optional<SuccessionHead> unendorsed{};  // while the endorsements for its first root are on their way
    bool has_sent_endorsements = false;
    bool is_done = false, is_peer_done = false;  // that side has sent `done`
  };

  // These connections have no hellos. The peer's greeting arrives at on_petition.
  bool serves(const Hello& /*hello*/) const override { return false; }
  bool admits(const Credential& /*peer*/, const Hello& /*hello*/) override { return false; }
  void on_open(Connection& /*connection*/, const Hello& /*hello*/) override {}
  bool on_petition(Connection& connection, std::span<const Rumor> records) override;
  void on_connected(Connection& connection) override;
  void on_frame(Connection& connection, Bytes frame) override;
  void on_drained(Connection& connection) override;
  void on_closed(Connection& connection) override;

  std::size_t count(bool inbound) const noexcept;
  bool make_inbound_room();
  void greet(Connection& connection);
  // Each handler of a frame returns false if the frame is malformed or out of turn, which closes the connection.
  bool on_head(Exchange& exchange, Bytes encoded);
  void answer_head(Exchange& exchange, SuccessionHead head, HeadVerdict verdict);
  void report_refusal(const Outcome& outcome, const SuccessionHead& head, HeadVerdict verdict);
  static void ask_for_endorsements(Exchange& exchange, SuccessionHead head);
  bool on_want_endorsements(Exchange& exchange);
  bool on_endorsements(Exchange& exchange, Bytes list);
  bool on_want(Exchange& exchange);
  bool on_body(Exchange& exchange, Bytes part);
  bool on_denied(Exchange& exchange);
  // Tells the peer that this node needs nothing more.
  static void finish(Exchange& exchange);

  Needs s_;
  Connections& connections_;
  Terms& terms_ = s_.services.get<Terms>();
  Listener listener_;
  std::map<StreamId, Exchange> exchanges_;
};

}  // namespace quorumor
