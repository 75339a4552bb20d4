// Reads a database that the test writes itself, in MaxMind's format (version 2.0 of the specification): a binary tree
// over the bits of addresses, 16 bytes of zeros, the data, a marker, and a map about the file.
#include "agent/system_database.h"
#include "node/io/store/helpers.h"

#include <doctest/doctest.h>

#include <array>
#include <fstream>

using namespace quorumor;

namespace {

std::string big_endian(std::uint64_t value, std::size_t bytes) {
  std::string out;
  for (std::size_t i = bytes; i-- > 0;) out += static_cast<char>(value >> (8 * i));
  return out;
}

// A control byte has the type in its upper three bits and the size below; types above 7 follow in a byte of their own.
constexpr std::uint8_t kText = 2, kUint16 = 5, kUint32 = 6, kMap = 7, kUint64 = 9, kArray = 11;
std::string field(std::uint8_t type, std::size_t size) {
  REQUIRE(size < 29);
  if (type <= 7) return {static_cast<char>((type << 5) | static_cast<std::uint8_t>(size))};
  return {static_cast<char>(size), static_cast<char>(type - 7)};
}
std::string text(std::string_view value) { return field(kText, value.size()) + std::string(value); }
std::string number(std::uint8_t type, std::uint64_t value, std::size_t bytes) {
  return field(type, bytes) + big_endian(value, bytes);
}

class Writer {
 public:
  // `bits`: of the network's address, the first of them highest.
  void add(std::uint32_t address, int length, std::uint32_t system) {
    std::size_t at = 0;
    for (int i = 0; i < length; ++i) {
      const std::size_t side = (address >> (31 - i)) & 1;
      if (i + 1 == length) {
        nodes_[at][side] = -static_cast<std::int64_t>(data_.size()) - 1;
        data_ += field(kMap, 1) + text("autonomous_system_number") + number(kUint32, system, 4);
        return;
      }
      if (nodes_[at][side] == 0) {
        nodes_.push_back({});
        nodes_[at][side] = static_cast<std::int64_t>(nodes_.size()) - 1;
      }
      at = static_cast<std::size_t>(nodes_[at][side]);
    }
  }
  void write(const std::filesystem::path& path, std::string_view type) const {
    std::ofstream out(path, std::ios::binary);
    const auto count = static_cast<std::int64_t>(nodes_.size());
    for (const auto& node : nodes_) {
      for (const std::int64_t next : node) {
        const std::int64_t record = next == 0 ? count : next > 0 ? next : count + 16 - next - 1;
        out << big_endian(static_cast<std::uint64_t>(record), 3);
      }
    }
    out << std::string(16, '\0') << data_ << "\xab\xcd\xefMaxMind.com" << field(kMap, 9);
    out << text("node_count") << number(kUint32, nodes_.size(), 4) << text("record_size") << number(kUint16, 24, 2);
    out << text("ip_version") << number(kUint16, 4, 2) << text("database_type") << text(type);
    out << text("languages") << field(kArray, 0) << text("binary_format_major_version") << number(kUint16, 2, 2);
    out << text("binary_format_minor_version") << number(kUint16, 0, 2) << text("build_epoch");
    out << number(kUint64, 1'700'000'000, 8) << text("description") << field(kMap, 0);
  }

 private:
  // By the next bit: 0: nothing; above: the next node; below: minus one, minus the place in the data.
  std::vector<std::array<std::int64_t, 2>> nodes_{{}};
  std::string data_;
};

#ifdef QUORUMOR_HAS_MAXMINDDB

TEST_CASE("asn_database: says which system announces an address, and members of one are a group") {
  const test::TemporaryFolder folder;
  Writer writer;
  writer.add(0xc0000200, 24, 64'496);  // 192.0.2.0/24
  writer.add(0xc6336400, 24, 64'496);  // 198.51.100.0/24
  writer.add(0xcb007100, 25, 64'497);  // 203.0.113.0/25
  const std::string path = folder / "systems.mmdb";
  writer.write(path, "GeoLite2-ASN");
  auto opened = open_system_database(path);
  REQUIRE(opened.has_value());
  const auto at = [](std::string_view address) { return Endpoint::parse(address).value(); };
  const Groups::SystemOf& system_of = opened.value();
  CHECK(system_of(at("192.0.2.7:1")) == 64'496);
  CHECK(system_of(at("198.51.100.200:1")) == 64'496);
  CHECK(system_of(at("203.0.113.5:1")) == 64'497);
  CHECK(system_of(at("203.0.113.200:1")) == 0);
  CHECK(system_of(at("10.0.0.1:1")) == 0);
  CHECK(system_of(at("[2001:db8::1]:1")) == 0);  // this file has no IPv6

  const Groups groups({}, system_of);
  const auto are_together = [&](std::string_view a, std::string_view b) {
    return Groups::are_together(groups.place("", at(a)), groups.place("", at(b)));
  };
  CHECK(are_together("192.0.2.7:1", "198.51.100.7:1"));
  CHECK_FALSE(are_together("192.0.2.7:1", "203.0.113.5:1"));
  CHECK_FALSE(are_together("10.0.0.1:1", "10.1.0.1:1"));
}

TEST_CASE("asn_database: what cannot be used is refused with a line that names the file") {
  const test::TemporaryFolder folder;
  const std::string cities = folder / "cities.mmdb", text = folder / "text.mmdb";
  Writer().write(cities, "GeoLite2-City");
  std::ofstream(text) << "no database";
  const auto why = [](const std::string& path) {
    const auto opened = open_system_database(path);
    REQUIRE_FALSE(opened.has_value());
    CHECK(opened.error().message.find(path) != std::string::npos);
    return opened.error().message;
  };
  CHECK(why(cities).find("GeoLite2-City") != std::string::npos);
  CHECK(why(text).find("cannot use") != std::string::npos);
  CHECK(why(folder / "none.mmdb").find("No such file") != std::string::npos);
}

#else

TEST_CASE("asn_database: a build without libmaxminddb refuses it") {
  const auto opened = open_system_database("any.mmdb");
  REQUIRE_FALSE(opened.has_value());
  CHECK(opened.error().message.find("libmaxminddb") != std::string::npos);
}

#endif

}  // namespace
