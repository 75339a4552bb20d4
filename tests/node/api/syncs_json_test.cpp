#include "node/api/json/answers.h"
#include "services/joining/operations.h"

#include <doctest/doctest.h>

#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>

using namespace quorumor;

TEST_CASE("syncs as JSON: the newest first, with what became of each") {
  const Instant now{100s};
  SyncReport good;
  good.stream = 7;
  good.cause = SyncCause::digests;
  good.peer.fill(std::byte{1});
  good.name = "n2";
  good.began = now - 5s;
  good.ended = now - 4s;
  good.bytes_in = 1200;
  good.learned = 3;
  good.rounds = 2;
  good.succeeded = true;
  SyncReport silent;
  silent.stream = 8;
  silent.cause = SyncCause::lost;
  silent.endpoint = Endpoint::v4(10, 0, 0, 9, 7947);
  silent.began = silent.ended = now;
  SyncReport busy = good;
  busy.succeeded = false;
  busy.refusal = Refusal::busy;
  SyncReport cut = good;
  cut.succeeded = false;
  SyncReport ours = busy;
  ours.refused_here = true;

  const auto answer = boost::json::parse(syncs_json({good, silent, busy, cut, ours}, now));
  const auto& syncs = answer.as_object().at("syncs").as_array();
  REQUIRE(syncs.size() == 5);
  const auto of = [&syncs](std::size_t i) { return syncs[syncs.size() - 1 - i].as_object(); };
  CHECK(of(0).at("member") == "n2");
  CHECK(of(0).at("stream") == "7");
  CHECK(of(0).at("cause") == "digests");
  CHECK(of(0).at("result") == "ok");
  CHECK(of(0).at("refusal").is_null());
  CHECK(of(0).at("ago_ms") == 4000);
  CHECK(of(0).at("took_ms") == 1000);
  CHECK(of(0).at("bytes_in") == 1200);
  CHECK(of(0).at("learned") == 3);
  CHECK(of(1).at("member").is_null());
  CHECK(of(1).at("address") == "10.0.0.9:7947");
  CHECK(of(1).at("result") == "no_answer");
  CHECK(of(2).at("result") == "refused");
  CHECK(of(2).at("refusal") == "busy");
  CHECK(of(3).at("result") == "broken");
  CHECK(of(4).at("result") == "refused_here");
}
