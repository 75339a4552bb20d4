#include "crypto/primitives/container.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("a container opens only whole, and only under its own domain") {
  ByteArray<kContainerOverhead + 4> file{};
  ContainerWriter w(file, "QTEST1");
  w.u32(7);
  REQUIRE(w.close("one") == file.size());
  CHECK(equal(Bytes(file).last(32), hash("one", {Bytes(file).first(10)})));

  ContainerReader whole(file, "one");
  CHECK(whole.magic() == "QTEST1");
  CHECK(whole.u32() == 7);
  CHECK(whole.finish());

  const auto is_refused = [](const ContainerReader& r) { return r.failed() && r.magic().empty() && r.left() == 0; };
  CHECK(is_refused(ContainerReader(file, "another")));
  for (std::size_t i = 0; i < file.size(); ++i) {
    auto damaged = file;
    damaged.at(i) ^= std::byte{1};
    CHECK(is_refused(ContainerReader(damaged, "one")));
    CHECK(is_refused(ContainerReader(Bytes(file).first(i), "one")));
  }
}
