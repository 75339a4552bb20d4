#include "services/views/view_message.h"

#include "base/assert.h"

#include <algorithm>

namespace quorumor {
namespace {

void write_number(Writer& out, const ViewNumber& number) noexcept {
  out.u32(number.era);
  out.u32(number.count);
}

ViewNumber read_number(Reader& in) noexcept { return {in.u32(), in.u32()}; }

struct BodyWriter {
  Writer& out;

  void operator()(const ViewMessage::Notice&) const {}
  void operator()(const ViewMessage::Check& check) const { out.u32(check.ticket); }
  void operator()(const ViewMessage::Reply& reply) const {
    out.u32(reply.ticket);
    out.raw(reply.digest);
    out.u8(reply.is_on_disk ? 1 : 0);
  }
  void operator()(const ViewMessage::Proposal& proposal) const {
    out.u32(proposal.round);
    out.u32(proposal.valid_round);
    out.raw(proposal.value);
    out.raw(proposal.signature);
    out.raw(proposal.change);
  }
  void operator()(const ViewMessage::Vote& vote) const {
    out.u8(static_cast<std::uint8_t>(vote.kind));
    out.u32(vote.round);
    out.raw(vote.value);
    out.raw(vote.signature);
  }
  void operator()(const ViewMessage::Backed& backed) const {
    out.u32(backed.round);
    out.raw(backed.value);
  }
  void operator()(const ViewMessage::Request& request) const {
    out.u32(request.ticket);
    out.u32(request.offset);
    out.u8(static_cast<std::uint8_t>(request.parcel.kind));
    write_number(out, request.parcel.number);
    out.u32(request.parcel.round);
    out.raw(request.parcel.digest);
  }
  void operator()(const ViewMessage::Part& part) const {
    out.u32(part.ticket);
    out.u32(part.offset);
    out.u32(part.total);
    out.raw(part.bytes);
  }
};

// `type` is the body's index in ViewMessage::Body, plus one. Braced initializers read their fields from left to right.
std::optional<ViewMessage::Body> read_body(std::uint8_t type, Reader& in) noexcept {
  switch (type) {
    case 1: return ViewMessage::Notice{};
    case 2: return ViewMessage::Check{in.u32()};
    case 3: {
      ViewMessage::Reply reply{in.u32(), in.array<32>()};
      const std::uint8_t is_on_disk = in.u8();
      reply.is_on_disk = is_on_disk == 1;
      if (is_on_disk > 1) return std::nullopt;
      return reply;
    }
    case 4: {
      const ViewMessage::Proposal proposal{in.u32(), in.u32(), in.array<32>(), in.array<64>(), in.raw(in.left())};
      if (proposal.change.size() > kViewInlineMax) return std::nullopt;
      return proposal;
    }
    case 5: {
      const ViewMessage::Vote vote{ViewStatement::Kind{in.u8()}, in.u32(), in.array<32>(), in.array<64>()};
      if (vote.kind != ViewStatement::Kind::prevote && vote.kind != ViewStatement::Kind::precommit) return std::nullopt;
      return vote;
    }
    case 6: return ViewMessage::Backed{in.u32(), in.array<32>()};
    case 7: {
      const ViewMessage::Request request{in.u32(), in.u32(),
                                         Parcel{Parcel::Kind{in.u8()}, read_number(in), in.u32(), in.array<32>()}};
      const bool is_known = request.parcel.kind >= Parcel::Kind::step && request.parcel.kind <= Parcel::Kind::backing;
      if (!is_known || request.offset % kViewPartBytes != 0) return std::nullopt;
      return request;
    }
    case 8: {
      const ViewMessage::Part part{in.u32(), in.u32(), in.u32(), in.raw(in.left())};
      // A total of 0, with offset 0 and no bytes, says that the sender lacks the parcel.
      if (part.offset % kViewPartBytes != 0 || part.offset >= std::max(part.total, 1U)) return std::nullopt;
      if (part.bytes.size() != std::min<std::size_t>(kViewPartBytes, part.total - part.offset)) return std::nullopt;
      return part;
    }
    default: return std::nullopt;
  }
}

}  // namespace

ByteVector encode_view_message(const ViewMessage& message) {
  ByteArray<limits::kPlain> space;  // the most plaintext that fits a datagram
  Writer out(space);
  out.u8(static_cast<std::uint8_t>(message.body.index() + 1));
  write_number(out, message.held);
  std::visit(BodyWriter{out}, message.body);
  QUORUMOR_ASSERT(!out.failed());
  return to_vector(out.finish());
}

std::optional<ViewMessage> decode_view_message(Bytes encoded) noexcept {
  Reader in(encoded);
  const std::uint8_t type = in.u8();
  const ViewNumber held = read_number(in);
  const auto body = read_body(type, in);
  if (!body || !in.finish()) return std::nullopt;
  return ViewMessage{held, *body};
}

ByteArray<8> encode_view_note(const ViewNumber& held) noexcept {
  ByteArray<8> note{};
  Writer out(note);
  write_number(out, held);
  return note;
}

std::optional<ViewNumber> decode_view_note(Bytes note) noexcept {
  Reader in(note);
  const ViewNumber held = read_number(in);
  return in.finish() ? std::optional(held) : std::nullopt;
}

ByteArray<5> encode_view_state_note(const ViewStateNote& state) noexcept {
  ByteArray<5> note{};
  Writer out(note);
  out.raw(state.digest);
  out.u8(static_cast<std::uint8_t>((state.is_disk_failing ? 1 : 0) | (state.is_orphaned ? 2 : 0)));
  return note;
}

std::optional<ViewStateNote> decode_view_state_note(Bytes note) noexcept {
  Reader in(note);
  const auto digest = in.array<4>();
  const unsigned flags = in.u8();
  if (in.failed()) return std::nullopt;
  return ViewStateNote{digest, (flags & 1U) != 0, (flags & 2U) != 0};
}

}  // namespace quorumor
