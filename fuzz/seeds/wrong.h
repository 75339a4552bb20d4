// Seeds that are whole, and wrong in one value: a decoder must refuse each for its own reason.
#pragma once

#include "base/assert.h"
#include "seeds.h"

#include <functional>
#include <type_traits>

namespace quorumor::fuzz {

template <class T>
ByteVector little_endian(T value) {
  using Unsigned = std::make_unsigned_t<T>;
  ByteVector out(sizeof value);
  store_le<Unsigned>(out.data(), static_cast<Unsigned>(value));
  return out;
}
inline ByteVector byte(unsigned value) { return {static_cast<std::byte>(value)}; }

// A valid input, and what it becomes when some of its bytes are replaced by others.
class Wrong {
 public:
  using Accepts = std::function<bool(Bytes)>;

  // Saves the valid input as `name`, some cut ones beside it, and whatever follows as NAME_WHAT. `decoder`: see
  // save_chosen. Requires: `accepts` takes the valid input, and refuses all others.
  Wrong(std::string name, std::size_t decoder, ByteVector valid, Accepts accepts)
      : name_(std::move(name)), decoder_(decoder), valid_(std::move(valid)), accepts_(std::move(accepts)) {
    QUORUMOR_ASSERT(accepts_(valid_));
    save_chosen(name_, decoder_, valid_);
    save_refused("stub", Bytes(valid_).first(10));
    save_refused("cut", Bytes(valid_).first(valid_.size() / 2));
    save_refused("short", Bytes(valid_).first(valid_.size() - 1));
  }

  void at(std::size_t place, const std::string& what, Bytes bytes) const { instead(place, bytes.size(), what, bytes); }
  // With `removed` bytes from `place` on replaced, so that what follows moves.
  void instead(std::size_t place, std::size_t removed, const std::string& what, Bytes bytes) const {
    QUORUMOR_ASSERT(place + removed <= valid_.size());
    ByteVector out = to_vector(Bytes(valid_).first(place));
    out.insert(out.end(), bytes.begin(), bytes.end());
    const Bytes rest = Bytes(valid_).subspan(place + removed);
    out.insert(out.end(), rest.begin(), rest.end());
    save_refused(what, out);
  }
  // The same for the first place at which a text has `old`.
  void in_place_of(std::string_view old, const std::string& what, std::string_view text) const {
    const std::size_t place = as_text(valid_).find(old);
    QUORUMOR_ASSERT(place != std::string_view::npos);
    instead(place, old.size(), what, as_bytes(text));
  }
  // A list with one element more, and its count (a byte) likewise: what only the bound of the list refuses. The new
  // element is a copy of the last one, `raise` added to its first byte where elements must ascend.
  void one_more(std::size_t count_at, std::size_t last, std::size_t size, const std::string& what,
                int raise = 0) const {
    ByteVector out = valid_;
    ByteVector element = to_vector(Bytes(valid_).subspan(last, size));
    const auto add = [](std::byte& to, int n) { to = static_cast<std::byte>(std::to_integer<int>(to) + n); };
    add(element.front(), raise);
    add(out[count_at], 1);
    out.insert(out.begin() + static_cast<std::ptrdiff_t>(last + size), element.begin(), element.end());
    save_refused(what, out);
  }

 private:
  void save_refused(const std::string& what, Bytes input) const {
    QUORUMOR_ASSERT(!accepts_(input));
    save_chosen(name_ + "_" + what, decoder_, input);
  }

  std::string name_;
  std::size_t decoder_;
  ByteVector valid_;
  Accepts accepts_;
};

}  // namespace quorumor::fuzz
