// What the bytes of any format of this project say, as JSON: for `quorumor decode`, to look into captures, rumors and
// files. Nothing here verifies a signature, except for bundles and orders, which carry the key that they need.
//
// Never shown: keys of epochs, seeds of identities. Where a format has such a field, the output says that it is there.
// Names, reasons and metadata come from others: everything unprintable is shown as '?' or as hex.
#pragma once

#include "crypto/keys/keyring.h"
#include "wire/message.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <optional>
#include <string>

namespace quorumor {

// What a node's directory tells of datagrams: epoch, sender and counter of each frame, and introductions as a whole.
// The content of all other frames is sealed between two processes, with keys that no file holds.
struct DatagramKeys {
  const Keyring& ring;
  NodeId receiver{};
};

// All return nothing if the bytes are not of that format.
std::optional<boost::json::object> decoded_record(RumorKind kind, Bytes content);
// Content || signature, or content alone. If the bytes fit several kinds, "readings" has an object for each kind.
std::optional<boost::json::object> decoded_rumor(Bytes record);
std::optional<boost::json::object> decoded_message(Bytes plain);       // the plaintext of a short frame
std::optional<boost::json::object> decoded_introduction(Bytes plain);  // the plaintext of a long frame
std::optional<boost::json::object> decoded_stream(Bytes stream);       // whole messages, each after its length
std::optional<boost::json::object> decoded_datagram(Bytes datagram, const DatagramKeys* keys);
std::optional<boost::json::object> decoded_file(Bytes file);  // a bundle, token, order, ring, snapshot ...
// Whichever it is. The first member, "format", names it. `keys` may be null.
std::optional<boost::json::object> decoded_bytes(Bytes bytes, const DatagramKeys* keys);
// What a file is by its first bytes, damaged or not: "a ring". Empty if `decoded_file` does not know them.
std::string_view file_format_name(Bytes file) noexcept;
// True if these are a file that holds a secret key and little else: it is not shown at all.
bool is_secret_file(Bytes bytes) noexcept;

// A whole record, with its signature if its kind has one. Hex if it does not decode; null if it is too short.
boost::json::value record_value(RumorKind kind, Bytes record);

// For people: a line for each value, deeper ones indented.
std::string decoded_text(const boost::json::object& decoded);
const char* rumor_name(RumorKind kind) noexcept;
// Text as it is if it is printable ASCII, else "hex:...".
std::string text_or_hex(Bytes bytes);
boost::json::array feature_list(Features features);

boost::json::array json_list(const auto& items, const auto& show) {
  boost::json::array out;
  for (const auto& item : items) out.emplace_back(show(item));
  return out;
}
boost::json::array hex_list(const auto& items) {
  return json_list(items, [](Bytes item) { return to_hex(item); });
}

}  // namespace quorumor
