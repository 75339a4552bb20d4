// Seeds for the fields that the random samples leave at their defaults. A replay notices a decoder that confuses two
// fields only if some input gives them different values.
#include "wire/messages/message_samples.h"

#include "seeds.h"

namespace quorumor::fuzz {
namespace {

void make_flag_seeds(Rng& rng) {
  test::Storage storage;
  ByteVector frames{std::byte{0xff}};
  for (const auto flag : {&Hello::probe, &Hello::wants_all, &Hello::channels, &Hello::visit, &Hello::watch,
                          &Hello::continues, &Hello::calls, &Hello::for_calls}) {
    StreamMessage message = test::random_stream_message(StreamKind::hello, rng, storage);
    message.hello.endorsements.clear();
    message.hello.features = static_cast<Features>(rng.next_u64());
    message.hello.wants_all = false;
    message.hello.*flag = true;
    append_stream_message(message, frames);
  }
  StreamMessage ring;
  ring.kind = StreamKind::ring;
  ring.ring.provisional = true;
  append_stream_message(ring, frames);
  save("stream/each_flag", frames);
}

void make_note_seeds(Rng& rng) {
  test::Storage storage;
  for (const MessageKind kind : {MessageKind::ping, MessageKind::ack}) {
    Message message = test::random_message(kind, rng, storage);
    message.event_summary = 0x5a;
    message.notes.add(NoteTag::view, as_bytes("a note"));
    test::DatagramBuffer out;
    save(kind == MessageKind::ping ? "message/ping_notes" : "message/ack_notes", encode_message(message, out.bytes()));
  }
}

// The decoder has read a field by the time that it refuses the core.
void make_half_introduction(Rng& rng) {
  test::Storage storage;
  test::DatagramBuffer out;
  const Bytes credential = test::random_rumor(RumorKind::credential, rng, storage).record;
  save("introduction/refused_core", encode_introduction({true, credential, as_bytes("short")}, out.bytes()));
}

// The target `files` gives these to their decoders whichever reader the input chooses.
void make_any_file_seeds() {
  const auto add = [](const std::string& name, const std::string& text) {
    save_chosen("files/" + name, 0, as_bytes(text));
  };
  const auto change = [](const std::string& what, char digit) {
    return "quorumor-change: " + what + " " + std::string(32, digit) + "\n";
  };
  const std::string changes =
      change("dropped web-1", '1') + change("new web-2", '2') + "> " + change("changed db", '3');
  add("changes_note", "quorumor-changes: 3\n" + changes);
  add("changes_note_incomplete", "quorumor-changes: 5\n" + changes + change("lost a", '4') + change("new b", 'x'));
  add("later_binary", "QBNDL9");
  add("later_token", "qinv9-a");
  add("later_json", R"({"format":"quorumor-ledger-9"})");
}

}  // namespace

void make_field_seeds() {
  auto rng = test::test_rng("seeds of fields");
  make_flag_seeds(rng);
  make_note_seeds(rng);
  make_half_introduction(rng);
  make_any_file_seeds();
}

}  // namespace quorumor::fuzz
