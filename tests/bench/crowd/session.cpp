#include "bench/crowd/session.h"

#include "wire/first_frame.h"

#include <utility>

namespace quorumor::crowd {
namespace {

constexpr std::size_t kChunkRumors = 192;  // about half of limits::kStreamMessage

StreamMessage stream_message(StreamKind kind) {
  StreamMessage message;
  message.kind = kind;
  return message;
}

}  // namespace

bool Session::on_data(Bytes data) {
  while (!is_lasting_) {
    const StreamReader::Next next = reader_.next(data);
    if (next.status != StreamReader::Status::frame) return next.status == StreamReader::Status::need_more;
    if (!(std::exchange(is_open_, true) ? on_frame(next.frame) : on_hello(next.frame))) return false;
  }
  return true;
}

bool Session::on_hello(Bytes frame) {
  std::vector<std::uint64_t> storage;
  StreamMessage theirs;
  const auto plain = open_first_frame(frame, crowd_.cluster, false, exporter_, storage);
  if (!plain || !decode_stream_message(*plain, theirs) || theirs.kind != StreamKind::hello) return false;
  crowd_.take({RumorKind::credential, theirs.hello.credential, {}});
  if (crowd_.agent == nullptr) return false;

  StreamMessage own = stream_message(StreamKind::hello);
  own.hello.features = kSupportedFeatures;
  own.hello.probe = theirs.hello.probe;
  own.hello.channels = is_lasting_ = theirs.hello.channels;
  own.hello.credential = player_.member->credential->record;
  own.hello.proof = player_.identity.sign(SignDomain::session, crowd_.cluster, session_proof_content(true, exporter_));
  append_first_frame(own, crowd_.cluster, true, exporter_, out_);
  if (theirs.hello.probe) append_stream_message(stream_message(StreamKind::rumors), out_);
  if (theirs.hello.probe || is_lasting_) return true;

  append_ring();
  is_telling_ = true;
  if (theirs.hello.wants_all) {
    for (const Player& player : crowd_.players) {
      if (!player.member->omitted) members_.push_back(id_prefix(player.member->id()));
    }
    return true;
  }
  DigestTree::Key key;
  keyed_hash(key, exporter_, "quorumor digest tree", {});
  differences_.emplace(DigestTree(leaves_of(crowd_.table, key, player_.member->id(), crowd_.agent->id())));
  differences_->begin();
  members_ = {id_prefix(player_.member->id())};
  return true;
}

void Session::append_ring() {
  StreamMessage message = stream_message(StreamKind::ring);
  std::vector<ByteVector> records;
  for (const Keyring::Entry& entry : crowd_.ring.entries()) {
    if (!entry.has_key()) continue;
    records.push_back(entry.announcement.record());
    message.ring.entries.push_back({records.back(), entry.signer, entry.key.key.bytes()});
  }
  append_stream_message(message, out_);
}

bool Session::on_frame(Bytes frame) {
  StreamMessage message;
  if (!decode_stream_message(frame, message) || message.kind == StreamKind::over) return false;
  for (const Rumor& rumor : message.rumors) crowd_.take(rumor);
  if (message.kind == StreamKind::tree) {
    agent_describes_ = agent_describes_ || !message.tree.branches.empty();
    return differences_ && differences_->take(message.tree);
  }
  if (message.kind == StreamKind::done) {
    is_agent_told_ = !std::exchange(agent_describes_, false);
    is_telling_ = true;
  }
  return true;
}

ByteVector Session::next_chunk() {
  if (!is_telling_) return std::exchange(out_, {});
  if (differences_) {
    for (const std::uint64_t id : differences_->found()) members_.push_back(id);
  }
  if (differences_ && members_.empty() && !differences_->is_told()) {
    StreamMessage tree = stream_message(StreamKind::tree);
    differences_->describe(tree.tree, limits::kStreamMessage / 2);
    append_stream_message(tree, out_);
    asks_ = true;
  } else if (!members_.empty() || (!asks_ && accused_told_ < crowd_.vanished.size())) {
    append_rumors();
  } else {
    end_turn();
  }
  return std::exchange(out_, {});
}

// Members first, then accusations.
void Session::append_rumors() {
  StreamMessage chunk = stream_message(StreamKind::rumors);
  const bool tells_accusations = members_.empty();
  for (; !members_.empty() && chunk.rumors.size() < kChunkRumors; members_.pop_back()) {
    const Member* const member = crowd_.table.find_prefix(members_.back());
    if (member != nullptr && member != crowd_.agent) Crowd::add_claim(*member, chunk.rumors);
  }
  while (tells_accusations && accused_told_ < crowd_.vanished.size() && chunk.rumors.size() < kChunkRumors) {
    for (const ByteVector& record : crowd_.vanished[accused_told_++]->accusations) {
      chunk.rumors.push_back({RumorKind::accusation, record, {}});
    }
  }
  append_stream_message(chunk, out_);
}

void Session::end_turn() {
  const bool is_over = !std::exchange(asks_, false) && is_agent_told_;
  append_stream_message(stream_message(is_over ? StreamKind::over : StreamKind::done), out_);
  is_telling_ = false;
}

}  // namespace quorumor::crowd
