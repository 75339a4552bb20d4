#include "wire/visit.h"

#include "wire/stream.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("a visit's ticket is one stream frame") {
  const VisitTicket ticket{{std::byte{7}}, Features{1}, Endpoint::v6({std::byte{0xfd}}, 9)};
  ByteVector framed;
  append_visit_ticket(ticket, framed);
  StreamReader reader;
  Bytes in = framed;
  const Bytes frame = reader.next(in).frame;
  CHECK(decode_visit_ticket(frame) == ticket);
  CHECK_FALSE(decode_visit_ticket(frame.first(32)));
}

TEST_CASE("an echo has fixed bytes, and a damaged one is refused") {
  const Echo reply{{std::byte{7}}, Endpoint::v4(192, 0, 2, 1, 0x1234)};
  ByteVector bytes(kEchoLeast);
  encode_echo(reply, bytes);
  CHECK(to_hex(bytes) == "56010700000000000000000000000000000004c00002010000000000000000000000003412");
  CHECK(decode_echo(bytes) == reply);
  CHECK_FALSE(decode_echo(Bytes(bytes).first(kEchoLeast - 1)));
  for (const std::size_t at : {0U, 1U, 18U, 23U}) {  // type, direction, family, a byte after the IPv4 address
    ByteVector damaged = bytes;
    damaged[at] = std::byte{2};
    CHECK_FALSE(decode_echo(damaged));
  }
}
