// `quorumor decode`: shows what a capture, a rumor or a file says.
#include "cli/common/answer.h"
#include "cli/common/table.h"
#include "cli/inspect/decoded.h"
#include "cli/node/node_commands.h"
#include "node/io/store/state_directory.h"
#include "pki/files/carried.h"
#include "pki/files/later_format.h"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <cstdio>

namespace quorumor {
namespace {

namespace json = boost::json;

struct DecodeOptions {
  std::string file, dir, receiver;
  PassphraseSource passphrase;
  bool json = false;
};

constexpr std::size_t kDecodedMax = kMemberLogBytesMax;  // the longest of all formats

// Captures and the admin API give bytes as hex.
ByteVector without_hex(ByteVector bytes) {
  std::string digits;
  for (const char c : as_text(bytes)) {
    if (c != ' ' && c != '\n' && c != '\r' && c != '\t') digits += c;
  }
  auto decoded = digits.empty() ? std::nullopt : from_hex(digits);
  return decoded ? std::move(*decoded) : std::move(bytes);
}

// The ring of a node's directory, and the receiver: the node itself unless another one is named.
struct OpenedKeys {
  Keyring ring;
  NodeId receiver{};
};

Fallible<std::optional<OpenedKeys>> open_keys(const DecodeOptions& o) {
  if (o.dir.empty() && (!o.receiver.empty() || o.passphrase.is_given())) {
    return misuse("--receiver and a passphrase go with --dir NODEDIR");
  }
  if (o.dir.empty()) return std::optional<OpenedKeys>{};
  BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(o.passphrase));
  BOOST_OUTCOME_TRYV(directory.unlock(passphrase));
  BOOST_OUTCOME_TRY(const auto bundle, directory.bundle());
  if (!bundle) return fail(o.dir + " has no credential yet, so it belongs to no cluster");
  BOOST_OUTCOME_TRY(auto ring, directory.ring(bundle->cluster()));
  if (!ring) return fail(o.dir + " has no ring yet: it comes with --join or --bootstrap");
  OpenedKeys out{std::move(*ring), bundle->credential.credential.id};
  if (o.receiver.empty()) return std::optional(std::move(out));
  const auto receiver = array_from_hex<16>(o.receiver);
  if (!receiver) return misuse("--receiver takes a member's id, 32 hex digits; `quorumor members --json` shows it");
  out.receiver = *receiver;
  return std::optional(std::move(out));
}

Fallible<int> decode(const DecodeOptions& o) {
  BOOST_OUTCOME_TRY(auto read, read_carried(o.file, kDecodedMax));
  const ByteVector bytes = without_hex(std::move(read));
  BOOST_OUTCOME_TRY(const auto opened, open_keys(o));
  const std::string name = input_name(o.file);
  if (const auto later = later_format(name, bytes)) return *later;
  if (is_secret_file(bytes)) {
    return fail(name +
                " holds a secret key, and is not shown; `quorumor node show` and `quorumor authority show` describe "
                "their directories");
  }
  const auto keys = opened ? std::optional<DatagramKeys>({opened->ring, opened->receiver}) : std::nullopt;
  const auto decoded = decoded_bytes(bytes, keys ? &*keys : nullptr);
  if (const std::string_view format = file_format_name(bytes); !decoded && !format.empty()) {
    return fail(name + " begins like " + std::string(format) + ", but is damaged or of another version");
  }
  if (!decoded) {
    return fail(name +
                " is not in a known format: expected a datagram, message, rumor, stream, credential, bundle, request "
                "token, invitation, order, certificate, ring, snapshot, verdicts, generation, views, votes");
  }
  return print_answer(o.json, decoded_text(*decoded), *decoded);
}

std::string scalar_text(const json::value& value) {
  if (!value.is_string()) return json::serialize(value);
  return value.get_string().empty() ? "none" : printable(std::string(value.get_string()));
}

bool is_scalar(const json::value& value) { return !value.is_object() && !value.is_array(); }

void write_fields(std::string& out, const json::object& fields, const std::string& indent) {
  std::size_t width = 0;
  for (const auto& field : fields) width = std::max(width, field.key().size());
  for (const auto& [key, value] : fields) {
    out += indent + std::string(key);
    const std::string gap(width + 2 - key.size(), ' ');
    if (is_scalar(value)) {
      out += gap + scalar_text(value) + "\n";
    } else if (value.is_object()) {
      out += "\n";
      write_fields(out, value.get_object(), indent + "  ");
    } else if (value.get_array().empty()) {
      out += gap + "none\n";
    } else if (std::ranges::all_of(value.get_array(), is_scalar)) {
      std::string list;
      for (const json::value& item : value.get_array()) list += (list.empty() ? "" : ", ") + scalar_text(item);
      out += gap + list + "\n";
    } else {
      for (const json::value& item : value.get_array()) {
        if (&item != &value.get_array().front()) out += indent + std::string(key);
        out += item.is_object() ? "\n" : gap + scalar_text(item) + "\n";  // a record that does not parse
        if (item.is_object()) write_fields(out, item.get_object(), indent + "  ");
      }
    }
  }
}

}  // namespace

std::string decoded_text(const json::object& decoded) {
  std::string out;
  write_fields(out, decoded, "");
  return out;
}

void add_decode_command(CLI::App& app, Chosen& chosen) {
  auto* c = app.add_subcommand("decode", "Decode a datagram, rumor, credential, bundle, keyring or snapshot");
  const auto o = std::make_shared<DecodeOptions>();
  add_path(c, "FILE", o->file, "The bytes, or the same as hex ('-': standard input)")->required();
  add_path(c, "--dir", o->dir, "Read the frames of a datagram with the epoch keys of this node's directory");
  c->add_option("--receiver", o->receiver, "Id of the datagram's receiver, if it is not the node in --dir");
  add_passphrase(c, o->passphrase, "Open what is sealed in --dir");
  c->footer(
      "Keys and other secrets are never shown. The signatures of rumors are not verified. Examples:\n"
      "  quorumor decode n2.bundle\n"
      "  quorumor decode /var/lib/quorumor/ring --json\n"
      "  echo 51a0... | quorumor decode - --dir /var/lib/quorumor");
  run_with(c, o, chosen, decode);
}

}  // namespace quorumor
