#include "agent/serf/message_pack.h"
#include "base/bytes.h"

#include <doctest/doctest.h>
#include <boost/json/serialize.hpp>

using namespace quorumor;
using namespace quorumor::serf;

namespace {

// The first value as JSON, "more", or the error's number.
std::string unpacked(std::string_view hex, std::size_t piece_size) {
  const std::string bytes(as_text(*from_hex(hex)));
  Unpacker unpacker;
  for (std::size_t at = 0; at < bytes.size(); at += piece_size) {
    std::string_view piece = std::string_view(bytes).substr(at, piece_size);
    const auto value = unpacker.next(piece, {.bytes = 16, .items = 4, .depth = 2});
    if (!value) return "error " + std::to_string(static_cast<int>(value.error()));
    if (value.value()) return boost::json::serialize(*value.value());
  }
  return "more";
}

}  // namespace

TEST_CASE("values are read in pieces of any size, and claimed lengths are refused before their content") {
  const std::pair<const char*, const char*> cases[] = {{"82a16101a162c3", R"({"a":1,"b":true})"},
                                                       {"93c0a0c4026869", R"([null,"","hi"])"},
                                                       {"cfffffffffffffffff", "18446744073709551615"},
                                                       {"92d1ff00ff", "[-256,-1]"},
                                                       {"cb4000000000000000", "2E0"},
                                                       {"929080", "[[],{}]"},
                                                       {"af616161616161616161616161616161", R"("aaaaaaaaaaaaaaa")"},
                                                       {"9201", "more"},
                                                       {"c1", "error 0"},
                                                       {"d40101", "error 0"},
                                                       {"810101", "error 0"},
                                                       {"b0", "error 1"},
                                                       {"dbffffffff", "error 1"},
                                                       {"92cf0000000000000001cf0000000000000001", "error 1"},
                                                       {"ddffffffff", "error 2"},
                                                       {"df80000000", "error 2"},
                                                       {"9293", "error 2"},
                                                       {"919190", "error 3"}};
  for (const auto& one : cases) {
    CAPTURE(std::string(one.first));
    for (const std::size_t piece_size : {1U, 2U, 3U, 100U}) CHECK(unpacked(one.first, piece_size) == one.second);
  }
}

TEST_CASE("values are written as the specification says") {
  const Packed list = pack_array({pack_nil(), pack_flag(true), pack_number(256), pack_real(0.1), pack_bytes("a")});
  CHECK(to_hex(as_bytes(pack_map({{"k", list}}).bytes)) == "81a16b95c0c3cd0100cb3fb999999999999ac40161");
}
