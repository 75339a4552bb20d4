#include "node/api/json/objects.h"

#include <doctest/doctest.h>

#include <boost/json/parse.hpp>

namespace quorumor::api {
namespace {

QUORUMOR_JSON_OBJECT(Inner, (Text, word));
QUORUMOR_JSON_OBJECT(Sample, (U64, big), (Count, count), (bool, flag), (optional<Text>, maybe),
                     (Omittable<Text>, delete_), (Hundredths, part), (Keyed<Count>, keyed), (vector<Inner>, list));

Sample sample_from(const char* text) { return from_json<Sample>(boost::json::parse(text)); }

TEST_CASE("described: fields are written in their order and read back") {
  const char* const empty = R"({"big":"0","count":0,"flag":false,"maybe":null,"part":0,"keyed":{},"list":[]})";
  CHECK(json_text(Sample{.big = U64(0)}) == empty);
  const char* const full = R"({"big":"18446744073709551615","count":3,"flag":true,"maybe":"m","delete":"d",)"
                           R"("part":1.24E0,"keyed":{"z":1,"a":2},"list":[{"word":"w"}]})";
  CHECK(json_text(Sample{U64(~std::uint64_t{0}), 3, true, "m", "d", {1.238}, {{"z", 1}, {"a", 2}}, {Inner{"w"}}}) ==
        full);
  CHECK(json_text(sample_from(full)) == full);
  CHECK(sample_from(full).big.value() == ~std::uint64_t{0});
}

TEST_CASE("described: a field that is missing or of another type keeps its default") {
  for (const char* const text :
       {"{}", "[]", "null", R"({"later":1})",
        R"({"big":[],"count":-1,"flag":1,"maybe":{},"delete":null,"part":"x","keyed":[],"list":{}})",
        R"({"count":1.5,"keyed":{"a":"x"},"list":[3,null]})"}) {
    CAPTURE(text);
    CHECK(json_text(sample_from(text)) == json_text(Sample{}));
  }
}

TEST_CASE("described: a received object is written with its unknown fields, and without its missing ones") {
  const char* const text = R"([{"later":[1],"word":"w"},{"other":true}])";
  const auto all = from_json<vector<Received<Inner>>>(boost::json::parse(text));
  CHECK(all.at(0).word == "w");
  CHECK(json_text(all) == text);
}

}  // namespace
}  // namespace quorumor::api
