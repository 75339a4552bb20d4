// `quorumor decode` over any bytes, as captures and strangers' files are: with the keys of the target `envelope`, and
// without. What it shows has no line that a terminal could take for a command, and no key of an epoch: neither from the
// ring that it is given, nor from a ring, a message or a stream in the input.
#include "../tests/wire/messages/message_samples.h"

#include "cli/inspect/decoded.h"
#include "envelope_keys.h"
#include "input.h"
#include "node/io/store/old_formats/first_ring.h"
#include "reasons.h"
#include "target.h"
#include "wire/renewals.h"

#include <boost/json/serialize.hpp>

#include <algorithm>

using namespace quorumor;

namespace {

fuzz::Outcomes decoded_messages("decoded_message"), streams("decoded_stream"), datagrams("decoded_datagram");

// Files that get a valid checksum, which the fuzzer would not find.
struct Checksummed {
  std::string_view magic, domain;
};
constexpr Checksummed kChecksummed[] = {{kRenewalsMagic, "quorumor renewals"},
                                        {kAddressesMagic, "quorumor addresses"},
                                        {kAdmissionBookMagic, "quorumor admissions"},
                                        {kIssuedMagic, "quorumor issued"},
                                        {kIsolationMagic, "quorumor isolation"},
                                        {kOutboxMagic, "quorumor outbox"},
                                        {kParametersMagic, "quorumor parameters"},
                                        {kBansMagic, "quorumor bans"},
                                        {kForeignRevocationsMagic, "quorumor foreign revocations"},
                                        {kExportMagic, "quorumor exported node"}};

// The ring of the input, if it is one, else an empty one.
Keyring ring_of(Bytes input) {
  ClusterId cluster{};
  if (input.size() >= 6 + cluster.size()) std::copy_n(input.begin() + 6, cluster.size(), cluster.begin());
  auto ring = decode_stored_ring(cluster, input);
  return ring ? std::move(ring).value() : Keyring(cluster);
}

// `echoed`: bytes that the output may repeat. The fuzzer learns the keys from this search, and writes them into inputs.
void check_secrets(const Keyring& ring, const std::string& text, Bytes echoed = {}) {
  for (const Keyring::Entry& entry : ring.entries()) {
    if (!entry.has_key()) continue;
    const std::string key = to_hex(entry.key.key.bytes());
    if (text.find(key) == std::string::npos) continue;
    QUORUMOR_ASSERT(as_text(echoed).find(key) != std::string_view::npos ||
                    to_hex(echoed).find(key) != std::string::npos);
  }
}

// An input chooses the keys in its messages, and may repeat them in other fields. So no search tells whether a key is
// shown. Instead the output must stay the same when only the keys change.
constexpr ByteArray<32> kOneKey{}, kOtherKey{std::byte{1}};

void check_decoded_message(Bytes plain) {
  const auto words = test::aligned_copy(plain);
  Message message;
  if (!decode_message(std::as_bytes(std::span(words)).first(plain.size()), message)) return;
  const auto shown_with = [&message](Bytes key) {
    message.epoch_key = key;
    test::DatagramBuffer out;
    return decoded_message(encode_message(message, out.bytes()));
  };
  QUORUMOR_ASSERT(shown_with(kOneKey) == shown_with(kOtherKey));
}

void check_stream(Bytes stream) {
  StreamReader reader(limits::kStreamMessage);
  StreamMessage message;
  const auto shown_with = [&message](Bytes key) {
    for (RingEntryView& entry : message.ring.entries) entry.key = key;
    ByteVector out;
    if (stream_message_size(message) <= limits::kStreamMessage) append_stream_message(message, out);
    return decoded_stream(out);
  };
  for (auto next = reader.next(stream); next.status == StreamReader::Status::frame; next = reader.next(stream)) {
    if (!decode_stream_message(next.frame, message) || message.kind != StreamKind::ring) continue;
    QUORUMOR_ASSERT(shown_with(kOneKey) == shown_with(kOtherKey));
  }
}

void check_output(const std::optional<boost::json::object>& decoded, const Keyring& given, Bytes input) {
  if (!decoded) return;
  const std::string text = decoded_text(*decoded);
  QUORUMOR_ASSERT(std::all_of(text.begin(), text.end(), [](char c) { return c == '\n' || (c >= ' ' && c != 0x7f); }));
  const std::string both = text + boost::json::serialize(*decoded);
  fuzz::note_outcome(std::hash<std::string>{}(both));
  check_secrets(ring_of(input), both);
  check_secrets(given, both, input);
}

}  // namespace

FUZZ_TARGET(decode) {
  static const Keyring kGiven = fuzz::make_ring(fuzz::fixed("cluster"));
  const DatagramKeys keys{kGiven, fuzz::id_of("receiver")};
  check_output(decoded_bytes(input, nullptr), kGiven, input);
  check_output(decoded_bytes(input, &keys), kGiven, input);
  for (const Checksummed& file : kChecksummed) {
    if (!as_text(input).starts_with(file.magic)) continue;
    const ByteVector whole = fuzz::with_checksum(input, [&](Bytes body) { return hash(file.domain, {body}); });
    check_output(decoded_bytes(whole, nullptr), kGiven, whole);
  }
  if (decoded_messages.note(decoded_message(input))) check_decoded_message(input);
  if (streams.note(decoded_stream(input))) check_stream(input);
  datagrams.note(decoded_datagram(input, &keys));
  // The same bytes as an introduction, which anybody with an epoch's key can seal.
  if (input.empty() || input.size() + limits::kLongOverhead > limits::kDatagram) return;
  ByteArray<limits::kDatagram> space;
  const Bytes sealed = seal_long(space, input, Nonce192{}, keys.receiver, kGiven.newest_with_key()->secrets);
  check_output(decoded_datagram(sealed, &keys), kGiven, input);
}
