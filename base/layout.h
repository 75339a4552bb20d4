// Encodes and decodes a record from one list of its fields. The record's struct has the list, in the order of the
// bytes:
//
//   static void layout(auto& r, auto& field) {
//     field("id", r.id);
//     field("epochs", r.epochs, kEpochsMax);  // a list and its limit
//   }
//
// A version byte precedes the fields. The type of a field decides its encoding (base/codec.h), and `quorumor decode`
// shows the field under its name. `field.implied` names a flag that follows from the version and has no bytes.
#pragma once

#include "base/assert.h"
#include "base/codec.h"
#include "base/strong.h"
#include "base/time.h"

namespace quorumor {

enum class LayoutFit : std::uint8_t { exact, malformed, bad_value };

struct LayoutWriter {
  Writer out;

  void operator()(const char*, const auto& value) noexcept { put(value); }
  void operator()(const char*, const auto& list, std::size_t) noexcept {
    out.u8(static_cast<std::uint8_t>(list.size()));
    for (const auto& item : list) put(item);
  }
  void implied(const char*, bool) const noexcept {}

  void put(std::uint16_t value) noexcept { out.u16(value); }
  void put(std::uint32_t value) noexcept { out.u32(value); }
  void put(WallTime time) noexcept { out.i64(unix_millis(time)); }
  void put(std::chrono::milliseconds span) noexcept { out.u32(static_cast<std::uint32_t>(span.count())); }
  void put(const std::string& text) noexcept { out.bytes8(as_bytes(text)); }
  void put(const ByteVector& rest) noexcept { out.raw(rest); }
  template <std::size_t N>
  void put(const ByteArray<N>& bytes) noexcept {
    out.raw(bytes);
  }
  template <class Tag>
  void put(const Strong<Tag>& number) noexcept {
    out.u64(number.value);
  }
  template <class T>
  void put(const T& value) noexcept {
    if constexpr (std::is_enum_v<T>) {
      static_assert(sizeof(T) == 1);
      out.u8(static_cast<std::uint8_t>(value));
    } else {
      T::layout(value, *this);
    }
  }
};

struct LayoutReader {
  Reader in;
  bool has_version = false;
  bool is_refused = false;  // at the count of a list, before anything is allocated for it

  void operator()(const char*, auto& value) { get(value); }
  void operator()(const char*, auto& list, std::size_t count_max) {
    const std::size_t count = in.u8();
    if (in.failed() || is_refused) return;
    is_refused = !has_version || count > count_max;
    if (!is_refused) list.resize(count);
    for (auto& item : list) get(item);
  }
  void implied(const char*, bool) const noexcept {}

  void get(std::uint16_t& value) noexcept { value = in.u16(); }
  void get(std::uint32_t& value) noexcept { value = in.u32(); }
  void get(WallTime& time) noexcept { time = wall_from_millis(in.i64()); }
  void get(std::chrono::milliseconds& span) noexcept { span = std::chrono::milliseconds{in.u32()}; }
  void get(std::string& text) { text = as_text(in.bytes8()); }  // at most 255 bytes
  void get(std::string_view& text) noexcept { text = as_text(in.bytes8()); }
  void get(ByteVector& rest) { rest = to_vector(in.raw(in.left())); }  // the caller has bounded the content
  template <std::size_t N>
  void get(ByteArray<N>& bytes) noexcept {
    bytes = in.array<N>();
  }
  template <class Tag>
  void get(Strong<Tag>& number) noexcept {
    number.value = in.u64();
  }
  template <class T>
  void get(T& value) {
    if constexpr (std::is_enum_v<T>) {
      value = static_cast<T>(in.u8());
    } else {
      T::layout(value, *this);
    }
  }
};

// Requires: the content has at most SizeMax bytes, as that of every valid record has.
template <std::size_t SizeMax>
ByteVector write_layout(std::uint8_t version, const auto& record) {
  ByteArray<SizeMax> buffer;
  LayoutWriter writer{Writer(buffer)};
  writer.out.u8(version);
  writer.put(record);
  QUORUMOR_ASSERT(!writer.out.failed());
  return to_vector(writer.out.finish());
}

// Reads into a new `record`. bad_value: another version, or a list over its limit. The caller checks all other ranges.
LayoutFit read_layout(Bytes content, std::uint8_t version, auto& record) {
  LayoutReader reader{Reader(content)};
  reader.has_version = reader.in.u8() == version;
  reader.get(record);
  if (reader.is_refused) return LayoutFit::bad_value;
  if (!reader.in.finish()) return LayoutFit::malformed;
  return reader.has_version ? LayoutFit::exact : LayoutFit::bad_value;
}

}  // namespace quorumor
