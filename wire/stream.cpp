#include "wire/stream.h"

#include "wire/segment.h"

#include <algorithm>

namespace quorumor {
namespace {

using segment::copy_exact;
using segment::from_data;
using segment::padded;
using segment::struct_size;
using segment::to_data;

constexpr std::size_t kStreamTagOffset = 0;

// --- reading ---------------------------------------------------------------------------------------------------

bool read_hello(schema::Hello::Reader from, Hello& to) {
  to.version_min = from.getVersionMin();
  to.version_max = from.getVersionMax();
  to.credential = from_data(from.getCredential());
  to.features = from.getFeatures();
  to.probe = from.getProbe();
  to.wants_all = from.getWantsAll();
  to.channels = from.getChannels();
  to.watch = from.getWatch();
  to.continues = from.getContinues();
  to.calls = from.getCalls();
  to.for_calls = from.getForCalls();
  to.visit = from.getVisit();
  const auto endorsements = from.getEndorsements();
  if (endorsements.size() > to.endorsements.capacity()) return false;
  for (const capnp::Data::Reader each : endorsements) {
    if (!is_record_size(RumorKind::endorsement, each.size())) return false;
    to.endorsements.push_back(from_data(each));
  }
  return to.version_min >= 1 && to.version_min <= to.version_max &&
         is_record_size(RumorKind::credential, to.credential.size()) &&
         copy_exact(from_data(from.getProof()), to.proof);
}

bool read_ring(schema::Ring::Reader from, RingView& to) {
  to.floor.value = from.getFloor();
  to.provisional = from.getProvisional();
  const auto entries = from.getEntries();
  if (entries.size() > to.entries.capacity()) return false;
  for (const schema::RingEntry::Reader each : entries) {
    RingEntryView entry;
    entry.announcement = from_data(each.getAnnouncement());
    entry.signer = from_data(each.getSigner());
    entry.key = from_data(each.getKey());
    if (!is_record_size(RumorKind::announcement, entry.announcement.size()) ||
        !is_record_size(RumorKind::credential, entry.signer.size()) || (!entry.key.empty() && entry.key.size() != 32)) {
      return false;
    }
    to.entries.push_back(entry);
  }
  const auto chain = from.getChain();
  if (chain.size() > to.chain.capacity()) return false;
  for (const capnp::Data::Reader each : chain) {
    const Bytes content = from_data(each);
    if (!is_record_size(RumorKind::announcement, content.size() + limits::kSignature)) return false;
    to.chain.push_back(content);
  }
  return true;
}

bool read_rumors(capnp::List<schema::Rumor>::Reader from, StreamMessage& to) {
  if (from.size() > limits::kStreamRumors) return false;
  to.rumors.reserve(from.size());
  for (const schema::Rumor::Reader each : from) {
    Rumor rumor;
    if (!segment::read_rumor(each, rumor)) return false;
    if (is_unknown(rumor.kind)) {
      ++to.skipped;
    } else {
      to.rumors.push_back(rumor);
    }
  }
  return true;
}

bool read_belief(schema::Belief::Reader from, Belief& to) {
  const std::uint8_t state = from.getState();
  if (state > static_cast<std::uint8_t>(MemberState::evicted)) return false;
  to = {Generation{from.getGeneration()}, Incarnation{from.getIncarnation()}, static_cast<MemberState>(state)};
  return true;
}

bool read_numbers(capnp::List<std::uint64_t>::Reader from, std::vector<std::uint64_t>& to,
                  std::size_t most = limits::kStreamMessage / segment::kWord) {
  if (from.size() > most) return false;
  to.reserve(from.size());
  for (const std::uint64_t each : from) to.push_back(each);
  return true;
}

bool read_tree(schema::Tree::Reader from, TreeView& to) {
  const auto branches = from.getBranches();
  if (branches.size() > limits::kStreamBranches) return false;
  to.branches.reserve(branches.size());
  std::size_t digests = 0, members = 0;
  for (const schema::Branch::Reader each : branches) {
    const TreeView::Branch branch{each.getPrefix(), each.getDigits(), each.getBelow(), each.getMembers()};
    if (branch.below > 2 || branch.digits + branch.below > 16 || (branch.below != 0 && branch.members != 0))
      return false;
    if (branch.digits < 16 && branch.prefix << (4 * branch.digits) != 0) return false;
    digests += branch.digests();
    members += branch.members;
    to.branches.push_back(branch);
  }
  return read_numbers(from.getDigests(), to.digests) && read_numbers(from.getIds(), to.ids) &&
         read_numbers(from.getWants(), to.wants) && read_numbers(from.getEvents(), to.events, TreeView::kEventsMost) &&
         to.digests.size() == digests && to.ids.size() == members;
}

bool read_stream_message(schema::StreamMessage::Reader from, StreamMessage& to) {
  switch (from.which()) {
    case schema::StreamMessage::HELLO: to.kind = StreamKind::hello; return read_hello(from.getHello(), to.hello);
    case schema::StreamMessage::RING: to.kind = StreamKind::ring; return read_ring(from.getRing(), to.ring);
    case schema::StreamMessage::RUMORS: to.kind = StreamKind::rumors; return read_rumors(from.getRumors(), to);
    case schema::StreamMessage::DONE: to.kind = StreamKind::done; return true;
    case schema::StreamMessage::BELIEF: to.kind = StreamKind::belief; return read_belief(from.getBelief(), to.belief);
    case schema::StreamMessage::TREE: to.kind = StreamKind::tree; return read_tree(from.getTree(), to.tree);
    case schema::StreamMessage::OVER: to.kind = StreamKind::over; return true;
  }
  to.kind = StreamKind::rumors;
  to.is_unknown = true;
  return true;
}

void clear(StreamMessage& message) noexcept {
  message.kind = StreamKind::done;
  message.hello = Hello{};
  message.ring = RingView{};
  message.belief = Belief{};
  message.is_unknown = false;
  message.skipped = 0;
  message.tree.clear();
  message.rumors.clear();  // keeps its memory, for the next one
}

// --- writing ---------------------------------------------------------------------------------------------------

void write_hello(const Hello& from, schema::Hello::Builder to) {
  to.setVersionMin(from.version_min);
  to.setVersionMax(from.version_max);
  to.setCredential(to_data(from.credential));
  to.setProof(to_data(from.proof));
  to.setFeatures(from.features);
  to.setProbe(from.probe);
  to.setWantsAll(from.wants_all);
  to.setChannels(from.channels);
  to.setWatch(from.watch);
  to.setContinues(from.continues);
  to.setCalls(from.calls);
  to.setForCalls(from.for_calls);
  to.setVisit(from.visit);
  if (from.endorsements.empty()) return;
  auto endorsements = to.initEndorsements(static_cast<unsigned>(from.endorsements.size()));
  for (unsigned i = 0; i < from.endorsements.size(); ++i) endorsements.set(i, to_data(from.endorsements[i]));
}

void write_ring_entry(const RingEntryView& from, schema::RingEntry::Builder to) {
  to.setAnnouncement(to_data(from.announcement));
  to.setSigner(to_data(from.signer));
  if (!from.key.empty()) to.setKey(to_data(from.key));
}

void write_ring(const RingView& from, schema::Ring::Builder to) {
  to.setFloor(from.floor.value);
  to.setProvisional(from.provisional);
  if (!from.entries.empty()) {
    auto entries = to.initEntries(static_cast<unsigned>(from.entries.size()));
    for (unsigned i = 0; i < from.entries.size(); ++i) write_ring_entry(from.entries[i], entries[i]);
  }
  if (!from.chain.empty()) {
    auto chain = to.initChain(static_cast<unsigned>(from.chain.size()));
    for (unsigned i = 0; i < from.chain.size(); ++i) chain.set(i, to_data(from.chain[i]));
  }
}

void write_belief(const Belief& from, schema::Belief::Builder to) {
  to.setGeneration(from.generation.value);
  to.setIncarnation(from.incarnation.value);
  to.setState(static_cast<std::uint8_t>(from.state));
}

void write_numbers(const std::vector<std::uint64_t>& from, capnp::List<std::uint64_t>::Builder to) {
  for (unsigned i = 0; i < from.size(); ++i) to.set(i, from[i]);
}

void write_tree(const TreeView& from, schema::Tree::Builder to) {
  const auto count = [](const auto& list) { return static_cast<unsigned>(list.size()); };
  if (!from.branches.empty()) {
    auto branches = to.initBranches(count(from.branches));
    for (unsigned i = 0; i < from.branches.size(); ++i) {
      branches[i].setPrefix(from.branches[i].prefix);
      branches[i].setDigits(from.branches[i].digits);
      branches[i].setBelow(from.branches[i].below);
      branches[i].setMembers(from.branches[i].members);
    }
  }
  if (!from.digests.empty()) write_numbers(from.digests, to.initDigests(count(from.digests)));
  if (!from.ids.empty()) write_numbers(from.ids, to.initIds(count(from.ids)));
  if (!from.wants.empty()) write_numbers(from.wants, to.initWants(count(from.wants)));
  if (!from.events.empty()) write_numbers(from.events, to.initEvents(count(from.events)));
}

void write_stream_message(const StreamMessage& from, schema::StreamMessage::Builder to) {
  if (from.is_unknown) return segment::set_reserved_member(to, kStreamTagOffset);
  switch (from.kind) {
    case StreamKind::hello: return write_hello(from.hello, to.initHello());
    case StreamKind::ring: return write_ring(from.ring, to.initRing());
    case StreamKind::rumors:
      return segment::write_rumors(from.rumors, to.initRumors(static_cast<unsigned>(from.rumors.size())));
    case StreamKind::done: return to.setDone();
    case StreamKind::belief: return write_belief(from.belief, to.initBelief());
    case StreamKind::tree: return write_tree(from.tree, to.initTree());
    case StreamKind::over: return to.setOver();
  }
}

std::size_t ring_size(const RingView& ring) noexcept {
  std::size_t size = struct_size<schema::Ring>() + (ring.entries.empty() ? 0 : segment::kWord);
  for (const RingEntryView& entry : ring.entries) {
    size += struct_size<schema::RingEntry>() + padded(entry.announcement.size()) + padded(entry.signer.size()) +
            padded(entry.key.size());
  }
  for (const Bytes content : ring.chain) size += segment::kWord + padded(content.size());
  return size;
}

std::size_t tree_size(const TreeView& tree) noexcept {
  return struct_size<schema::Tree>() + (tree.branches.empty() ? 0 : segment::kWord) +
         tree.branches.size() * struct_size<schema::Branch>() +
         (tree.digests.size() + tree.ids.size() + tree.wants.size() + tree.events.size()) * segment::kWord;
}

void append_length(std::size_t length, ByteVector& out) {
  ByteArray<4> head;
  store_le<std::uint32_t>(head.data(), static_cast<std::uint32_t>(length));
  out.insert(out.end(), head.begin(), head.end());
}

}  // namespace

void TreeView::clear() noexcept {
  branches.clear();
  digests.clear();
  ids.clear();
  wants.clear();
  events.clear();
}

Result<void, DecodeError> decode_stream_message(Bytes plain, StreamMessage& out) {
  clear(out);
  auto result =
      segment::read<schema::StreamMessage>(plain, limits::kStreamMessage, [&out](schema::StreamMessage::Reader root) {
        return read_stream_message(root, out);
      });
  if (!result) clear(out);
  return result;
}

std::size_t stream_message_size(const StreamMessage& message) noexcept {
  const std::size_t root = segment::kWord + struct_size<schema::StreamMessage>();
  if (message.is_unknown) return root;
  switch (message.kind) {
    case StreamKind::hello:
      return root + struct_size<schema::Hello>() + padded(message.hello.credential.size()) +
             message.hello.proof.size() +
             message.hello.endorsements.size() * (segment::kWord + padded(kEndorsementRecord));
    case StreamKind::ring: return root + ring_size(message.ring);
    case StreamKind::rumors: return root + std::max(kRumorListOverhead, segment::rumors_size(message.rumors));
    case StreamKind::belief: return root + struct_size<schema::Belief>();
    case StreamKind::tree: return root + tree_size(message.tree);
    case StreamKind::done:
    case StreamKind::over: break;
  }
  return root;
}

void append_stream_message(const StreamMessage& message, ByteVector& out) {
  const std::size_t size = stream_message_size(message);
  QUORUMOR_ASSERT(size <= limits::kStreamMessage && message.rumors.size() <= limits::kStreamRumors);
  std::vector<std::uint64_t> scratch(size / segment::kWord);
  append_length(size, out);
  const std::size_t at = out.size();
  out.resize(at + size);
  segment::write<schema::StreamMessage>(scratch, MutableBytes(out).subspan(at),
                                        [&message](schema::StreamMessage::Builder root) {
                                          write_stream_message(message, root);
                                        });
}

void append_refusal(Refusal reason, ByteVector& out) {
  append_length(1, out);
  out.push_back(static_cast<std::byte>(reason));
}

// --- cutting a stream into frames ------------------------------------------------------------------------------

namespace {

constexpr std::uint32_t kRefusalLength = 1;

Refusal to_refusal(std::byte value) noexcept {
  const auto reason = static_cast<Refusal>(value);
  return reason >= Refusal::could_not_open && reason <= Refusal::unknown_authority ? reason : Refusal::malformed;
}

}  // namespace

bool StreamReader::begin_frame(std::size_t length) {
  if (length == kRefusalLength) {
    size_ = length;
    return true;
  }
  if (length == 0 || length % segment::kWord != 0 || length > cap_) return false;
  const std::size_t words = length / segment::kWord;
  // Emptied first: a vector that grows by `resize` may take twice what was announced.
  words_.clear();
  words_.reserve(words);
  words_.resize(words);
  size_ = length;
  return true;
}

StreamReader::Next StreamReader::next(Bytes& in) {
  if (broken_) return {Status::bad_length, {}, Refusal::malformed};
  const auto take = [&in](MutableBytes to) {
    const std::size_t n = std::min(in.size(), to.size());
    if (n > 0) std::memcpy(to.data(), in.data(), n);
    in = in.subspan(n);
    return n;
  };
  if (size_ == 0) {
    head_used_ += take(MutableBytes(head_).subspan(head_used_));
    if (head_used_ < head_.size()) return {};
    if (!begin_frame(load_le<std::uint32_t>(head_.data()))) {
      broken_ = true;
      return {Status::bad_length, {}, Refusal::malformed};
    }
    used_ = 0;
  }
  const bool refusal = size_ == kRefusalLength;
  const MutableBytes frame = refusal ? MutableBytes(&refusal_, 1) : std::as_writable_bytes(std::span(words_));
  used_ += take(frame.subspan(used_));
  if (used_ < size_) return {};
  size_ = 0;
  head_used_ = 0;
  if (refusal) return {Status::refusal, {}, to_refusal(refusal_)};
  return {Status::frame, frame, Refusal::malformed};
}

ByteArray<33> session_proof_content(bool server, const ByteArray<32>& exporter) noexcept {
  ByteArray<33> content;
  content[0] = std::byte{server};
  std::memcpy(content.data() + 1, exporter.data(), exporter.size());
  return content;
}

}  // namespace quorumor
