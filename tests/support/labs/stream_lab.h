// One stream of a node. At its other end the test plays a member of the node's cluster, which says what it likes, when
// it likes. `drains`: the driver reports at once that what the node has said is out.
#pragma once

#include "support/labs/detector_lab.h"
#include "wire/first_frame.h"

namespace quorumor::test {

struct StreamLab : DetectorLab {
  static constexpr std::size_t kPeer = 2;
  std::size_t speaker = kPeer;  // the member that greets
  StreamId id = 0;
  bool drains = true;
  Features features = kSupportedFeatures;  // that the peer states
  std::vector<StreamKind> told;            // by the node
  std::optional<Refusal> refusal;
  bool closed = false;
  std::vector<StreamId> ended;  // by the node, this stream or an earlier one

  explicit StreamLab(std::size_t members) : DetectorLab(quiet(members)) {}

  // The node's side: a server's, or that of a client with this purpose.
  void accept() {
    id = kInboundStream | ++last_;
    connect();
  }
  void dial(Sessions::Purpose purpose) {
    dial([&](Impl& i) { REQUIRE(i.sessions.dial(f.person(kPeer).endpoint, purpose)); });
  }
  void dial(const std::function<void(Impl&)>& cause) {
    forget();
    act(cause);
    REQUIRE_FALSE(dials.empty());
    id = dials.front().id;
    connect();
  }
  void say(const StreamMessage& message) {
    ByteVector bytes;
    append_stream_message(message, bytes);
    feed(StreamEvent::Kind::data, bytes);
  }
  void say(StreamKind kind) {
    StreamMessage message;
    message.kind = kind;
    say(message);
  }
  void say_first(const StreamMessage& message) {
    ByteVector bytes;
    append_first_frame(message, f.cluster(), !is_inbound(), exporter_, bytes);
    feed(StreamEvent::Kind::data, bytes);
  }
  enum class Greeting : std::uint8_t { sync, wants_all, probe, channels };
  void greet(Greeting greeting = Greeting::sync) {
    const Person& peer = f.person(speaker);
    StreamMessage hello;
    hello.kind = StreamKind::hello;
    hello.hello.features = features;
    hello.hello.credential = peer.credential_record;
    hello.hello.probe = greeting == Greeting::probe;
    hello.hello.wants_all = greeting == Greeting::wants_all;
    hello.hello.channels = greeting == Greeting::channels;
    hello.hello.proof =
        peer.identity.sign(SignDomain::session, f.cluster(), session_proof_content(!is_inbound(), exporter_));
    say_first(hello);
  }
  void drain() { feed(StreamEvent::Kind::drained); }
  bool heard_of(StreamKind kind) const { return std::count(told.begin(), told.end(), kind) > 0; }
  void feed(StreamEvent::Kind kind, Bytes data = {}) {
    StreamEvent event;
    event.kind = kind;
    event.peer = f.person(kPeer).endpoint;
    event.exporter = exporter_;
    event.data = data;
    bool has_sent = false;
    for (const Output& output : f.node().on_stream(f.now(), id, event)) {
      const auto* const request = std::get_if<StreamRequest>(&output);
      if (request == nullptr) continue;
      if (request->action == StreamRequest::Action::close) ended.push_back(request->id);
      if (request->id != id) continue;
      has_sent = has_sent || request->action == StreamRequest::Action::send;
      closed = closed || request->action == StreamRequest::Action::close;
      read(request->bytes);
    }
    if (has_sent && drains && !closed) drain();
  }

 private:
  bool is_inbound() const { return (id & kInboundStream) != 0; }
  void connect() {
    told.clear();
    refusal.reset();
    closed = is_greeted_ = false;
    reader_ = StreamReader(limits::kStreamMessage);
    feed(StreamEvent::Kind::connected);
  }
  void read(Bytes bytes) {
    for (;;) {
      const StreamReader::Next next = reader_.next(bytes);
      if (next.status == StreamReader::Status::refusal) refusal = next.refusal;
      if (next.status != StreamReader::Status::frame) return;
      std::vector<std::uint64_t> storage;
      const auto first = open_first_frame(next.frame, f.cluster(), is_inbound(), exporter_, storage);
      REQUIRE(first.has_value() != is_greeted_);
      const Bytes plain = is_greeted_ ? next.frame : *first;
      is_greeted_ = true;
      StreamMessage message;
      REQUIRE(decode_stream_message(plain, message));
      told.push_back(message.kind);
    }
  }

  ByteArray<32> exporter_{std::byte{5}};
  StreamId last_ = 0;
  StreamReader reader_;
  bool is_greeted_ = false;
};

}  // namespace quorumor::test
