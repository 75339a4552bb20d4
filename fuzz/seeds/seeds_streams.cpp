// Streams for the target `insider`: what the liar's own core would say in whole syncs, and what a session refuses.
#include "wire/messages/message_samples.h"

#include "insider.h"
#include "seeds.h"
#include "services/keys/keymaster/commands.h"
#include "signing.h"
#include "sim/world/authority.h"
#include "sim/world/signing.h"
#include "stream_end.h"
#include "wire/channel_frame.h"
#include "wire/first_frame.h"

namespace quorumor::fuzz {
namespace {

using Way = Said::Way;

class Speech {
 public:
  Speech& say(Way way, Bytes plain, std::uint8_t again = 0) {
    append_said(bytes_, {way, again, plain});
    return *this;
  }
  Speech& say(Way way, const StreamMessage& message, std::uint8_t again = 0) {
    ByteVector framed;
    append_stream_message(message, framed);
    return say(way, Bytes(framed).subspan(4), again);
  }
  Speech& say(StreamKind kind, std::uint8_t again = 0) {
    StreamMessage message;
    message.kind = kind;
    return say(Way::stream, message, again);
  }
  void save_as(const std::string& name) const { save("insider/stream_" + name, bytes_); }

 private:
  ByteVector bytes_;
};

// The cluster as the target forms it. What its liar knows and says here is news to the listener there.
struct Rehearsal {
  sim::World world{kInsiderSeed, sim::kChainLinksShort};
  test::Storage storage;

  Rehearsal() { form_insiders_cluster(world); }

  const NodeParts& liar() { return sim::state_of(world, kInsider); }
  ByteVector credential_of(sim::World::Index node) const {
    const SignedCredential& c = world.credential(node);
    return join_record(c.content, c.signature);
  }
  // Members that only the liar has heard of.
  void meet_strangers(std::size_t count) {
    const sim::World::Index first = sim::start_formed(world, count, Config::local());
    sim::with_core(world, kInsider, [&](auto& impl) {
      for (sim::World::Index i = first; i < first + count; ++i) {
        const Member& stranger = *sim::state_of(world, i).self;
        impl.intake.take({RumorKind::credential, stranger.credential->record, {}});
        impl.intake.take({RumorKind::core, stranger.core->record, {}});
        impl.intake.take({RumorKind::body, stranger.body->record, {}});
      }
    });
  }
  void forget(sim::World::Index node) {
    sim::with_core(world, kInsider, [&](auto& impl) { impl.forget(*impl.state.table.find(world.id(node))); });
  }

  // Epochs that name a revocation which nobody has. Each is signed as another process that has ended: so no two are a
  // proof.
  std::vector<Rumor> early_epochs(std::size_t count) {
    const NodeParts& s = liar();
    std::vector<Rumor> out;
    for (std::size_t i = 1; i <= count; ++i) {
      const Keyring::Entry& newest = *s.ring.newest_with_key();
      Announcement a = newest.announcement.announcement;
      a.signer = s.id();
      a.signer_serial = s.self->credential->credential.serial;
      a.generation = Generation{s.generation.value - i};
      a.epoch = *a.epoch.next();
      a.predecessor = newest.announcement.digest();
      a.commitment = a.predecessor;
      a.signed_at += std::chrono::seconds(a.parameters.min_interval_s);
      a.link = sim::due_link(s, a.signed_at);
      a.revocations = {a.predecessor};
      const SignedAnnouncement made = sign_announcement(s.identity, s.cluster, a);
      out.push_back({RumorKind::announcement, storage.keep(made.record()), {}});
    }
    return out;
  }

  // Both cores talk until they have nothing left to say.
  void talk(Way way, StreamPurpose purpose, Speech& speech) {
    StreamEnd listener(world, kListener, world.endpoint(kInsider)), liar(world, kInsider, world.endpoint(kListener));
    const bool is_client = way == Way::dialling;
    ByteVector heard = is_client ? listener.accept(++streams_) : listener.dial(purpose);
    ByteVector said = is_client ? liar.dial(purpose) : liar.accept(++streams_);
    StreamReader reader(limits::kStreamMessage);
    while (!said.empty() || !heard.empty()) {
      write_down(reader, said, !is_client, way, speech);
      const ByteVector answer = listener.hear(said);
      heard.insert(heard.end(), answer.begin(), answer.end());
      said = liar.hear(std::exchange(heard, {}));
    }
  }

 private:
  void write_down(StreamReader& reader, Bytes said, bool is_server, Way& way, Speech& speech) const {
    for (;;) {
      const StreamReader::Next next = reader.next(said);
      if (next.status != StreamReader::Status::frame) return;
      std::vector<std::uint64_t> opened;
      const auto first = open_first_frame(next.frame, world.cluster(), is_server, StreamEnd::kExporter, opened);
      speech.say(std::exchange(way, Way::stream), first ? *first : next.frame);
    }
  }

  std::uint32_t streams_ = 0;
};

void make_syncs() {
  using Purpose = StreamPurpose;
  const auto save_talk = [](const std::string& name, Way way, Purpose purpose, auto prepare) {
    Rehearsal rehearsal;
    prepare(rehearsal);
    Speech speech;
    rehearsal.talk(way, purpose, speech);
    speech.save_as(name);
  };
  const auto nothing = [](Rehearsal&) {};
  save_talk("sync", Way::dialling, Purpose::sync, nothing);
  save_talk("probe", Way::dialling, Purpose::probe, nothing);
  save_talk("synced", Way::dialled_to_sync, Purpose::sync, nothing);
  save_talk("joined", Way::dialled_to_join, Purpose::join, nothing);
  save_talk("probed", Way::dialled_to_probe, Purpose::probe, nothing);
  save_talk("strangers", Way::dialling, Purpose::sync, [](Rehearsal& r) { r.meet_strangers(3); });
  save_talk("forgot", Way::dialled_to_sync, Purpose::sync, [](Rehearsal& r) { r.forget(2); });
  save_talk("news", Way::dialling, Purpose::sync, [](Rehearsal& r) {
    r.world.act(kInsider, [&](NodeCore& core) { return core.call(r.world.now(), Rotate{}).value(); });
    r.world.broadcast(kInsider, "deploy", "payload");
  });
  // Then the listener knows so many that it describes branches by the digests below them.
  Rehearsal many;
  many.meet_strangers(20);
  Speech speech;
  many.talk(Way::dialling, Purpose::sync, speech);
  many.forget(2);
  many.talk(Way::dialling, Purpose::sync, speech);
  speech.save_as("many");
}

StreamMessage hello_with(Bytes credential) {
  StreamMessage out;
  out.kind = StreamKind::hello;
  out.hello.features = kBaseFeatures;
  out.hello.credential = credential;
  return out;
}

StreamMessage rumors_of(std::vector<Rumor> rumors) {
  StreamMessage out;
  out.kind = StreamKind::rumors;
  out.rumors = std::move(rumors);
  return out;
}

// A hello for each reason to refuse one.
void make_refused_hellos() {
  Rehearsal r;
  const auto save_hello = [](const std::string& name, const StreamMessage& hello) {
    Speech().say(Way::dialling, hello).save_as("refused_" + name);
  };
  const auto reissued = [&r](const SigningKey& authority, auto change) {
    Credential c = r.world.credential(kInsider).credential;
    change(c);
    const SignedCredential issued = issue_credential(authority, r.world.cluster(), c);
    return r.storage.keep(join_record(issued.content, issued.signature));
  };
  const ByteVector own = r.credential_of(kInsider);
  save_hello("proof", hello_with(r.storage.keep(r.credential_of(2))));
  save_hello("itself", hello_with(r.storage.keep(r.credential_of(kListener))));
  save_hello("authority", hello_with(reissued(r.liar().identity, [](Credential&) {})));
  save_hello("expired", hello_with(reissued(r.world.authority(), [](Credential& c) {
               c.not_after = c.not_before + std::chrono::hours(1);
             })));
  save_hello("early", hello_with(reissued(r.world.authority(),
                                          [](Credential& c) { c.not_before = c.not_after - std::chrono::hours(1); })));
  StreamMessage later = hello_with(own);
  later.hello.version_min = later.hello.version_max = limits::kVersion + 1;
  save_hello("version", later);
  StreamMessage with_channels = hello_with(own);
  with_channels.hello.channels = true;
  ByteVector frame;
  append_channel_frame({ChannelFrame::Type::message, 1, as_bytes("a message")}, frame);
  Speech()
      .say(Way::dialling, with_channels)
      .say(Way::raw, frame)
      .say(Way::dialling, with_channels)
      .say(StreamKind::done)
      .save_as("channels");
  const ByteVector revocation = sim::sign_revocation(r.world, kInsider);
  Speech()
      .say(Way::dialling, hello_with(own))
      .say(Way::stream, rumors_of({{RumorKind::revocation, revocation, {}}}))
      .say(Way::dialling, hello_with(own))
      .save_as("refused_revoked");
  Speech().say(Way::dialling, as_bytes("no hello")).save_as("refused_frame");
  Speech().say(Way::dialled_to_sync, rumors_of({{RumorKind::revocation, revocation, {}}})).save_as("dismissed");
}

// More than a session may hold of each: see services/sync/sessions.h.
void make_endless_sessions() {
  Rehearsal r;
  const ByteVector own = r.credential_of(kInsider);
  const auto after_hello = [&own] { return Speech().say(Way::dialling, hello_with(own)); };
  const NodeId third = r.world.id(2);
  const Member& subject = *r.liar().table.find(third);

  std::vector<Rumor> forged, outdated;
  for (std::uint64_t i = 1; i <= 8; ++i) {
    Core core = subject.core->whole();
    core.at.incarnation.value += i;
    forged.push_back({RumorKind::core, r.storage.keep(sim::sign_core(r.liar(), core)), {}});
    Accusation a;
    a.accuser = third;
    a.serial = Serial{0};
    a.generation = Generation{i};
    a.epochs = {Epoch{1}};
    const Coordinate& at = r.liar().self->core->core.at;
    a.subjects = {{r.liar().id(), at.generation, at.incarnation}};
    outdated.push_back({RumorKind::accusation,
                        r.storage.keep(sign_content(r.liar().identity, r.world.cluster(), RumorKind::accusation,
                                                    encode_accusation(a))),
                        {}});
  }
  after_hello().say(Way::stream, rumors_of(forged), 255).save_as("forged");
  after_hello().say(Way::stream, rumors_of(outdated), 255).say(StreamKind::done).save_as("old_keys");
  after_hello().say(Way::stream, rumors_of(r.early_epochs(8)), 255).save_as("early_epochs");
  after_hello().say(StreamKind::ring, 1).save_as("rings");
  StreamMessage root;  // nothing below it is as the listener holds it
  root.kind = StreamKind::tree;
  root.tree.branches = {{0, 0, 1, 0}};
  root.tree.digests.resize(16, 2);
  Speech turns = after_hello();
  for (std::size_t i = 0; i <= Sessions::kTurnsMost; ++i) turns.say(Way::stream, root).say(StreamKind::done);
  turns.save_as("turns");
  StreamMessage lists;
  lists.kind = StreamKind::tree;
  lists.tree.events.resize(TreeView::kEventsMost);
  after_hello().say(Way::stream, lists, 255).say(Way::stream, lists, 255).save_as("records");
}

}  // namespace

void make_stream_seeds() {
  make_syncs();
  make_refused_hellos();
  make_endless_sessions();
}

}  // namespace quorumor::fuzz
