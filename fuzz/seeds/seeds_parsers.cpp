// Seeds of `enrolment` and `visit`, which are recorded from real exchanges, and of `orders` and `tunnel`. Those of
// `http_answer`, `check_address`, `token_uri` and `rules` are plain text, and are edited in place.
#include "membership/streams/visitor.h"
#include "pki/era_order.h"
#include "pki/files/carried.h"
#include "pki/succession/root_order.h"
#include "seed_node.h"
#include "seeds.h"
#include "sim/world/succession.h"
#include "wire/renewals.h"

namespace quorumor::fuzz {
namespace {

void save_part(const std::string& name, auto part, Bytes bytes) {
  save_chosen(name, static_cast<std::size_t>(part), bytes);
}

ByteVector last_record_in(Bytes plain) {
  StreamMessage message;
  QUORUMOR_ASSERT(decode_stream_message(plain, message) && !message.rumors.empty());
  return to_vector(message.rumors.back().record);
}

void record_enrolment(SeedNode& seed, const std::string& machine, const std::string& label, Outcome expected) {
  const InvitationToken token = seed.invitation();
  Applicant applicant(token, sim::machine_key(machine).public_key(), machine);
  const ByteVector request = applicant.on_connected(StreamEnd::kExporter);
  const ByteVector answer = seed.ask(request);
  applicant.on_data(answer);
  QUORUMOR_ASSERT(applicant.outcome() == expected);
  // The target's own applicant is shop-1. So it gets that machine's answers, and the seed gets the others' requests.
  const bool from_server = machine == "shop-1";
  Bytes stream = from_server ? answer : request;
  const ByteVector plain = seed.take_first_frame(stream, from_server);
  if (from_server) {
    save_part("enrolment/answer_" + label, EnrolmentPart::answer, plain);
    save_part("enrolment/decision_" + label, EnrolmentPart::decision, last_record_in(plain));
  } else {
    save_part("enrolment/request_" + label, EnrolmentPart::request, plain);
    save_part("enrolment/application_" + label, EnrolmentPart::application, content_of(last_record_in(plain)));
  }
}

void make_enrolment_seeds() {
  SeedNode open, used, closed;
  record_enrolment(open, "shop-1", "admitted", Outcome::admitted);
  record_enrolment(used, "office", "wrong_name", Outcome::name_not_allowed);
  record_enrolment(used, "shop-2", "admitted", Outcome::admitted);
  record_enrolment(used, "shop-1", "used_up", Outcome::used_up);
  sim::close_invitation(closed.world(), 0, closed.invitation(), {});
  record_enrolment(closed, "shop-1", "closed", Outcome::closed);
}

void make_visit_seeds() {
  SeedNode seed;
  const SigningKey identity = sim::machine_key("visitor");
  const Bundle bundle = seed.bundle_for(identity);
  const ByteVector hello = Visitor(bundle, identity, kThen).on_connected(StreamEnd::kExporter);
  const ByteVector answer = seed.ask(hello);
  Bytes rest = hello;
  save_part("visit/visitors_hello", VisitPart::visitors_hello, seed.take_first_frame(rest, false));
  rest = answer;
  save_part("visit/seeds_hello", VisitPart::seeds_hello, seed.take_first_frame(rest, true));
  save_part("visit/ticket", VisitPart::ticket, rest);
  ByteArray<kEchoLeast> echo{};
  encode_echo({}, echo);
  save_part("visit/echo", VisitPart::echo, echo);
  ByteVector refusal;
  append_refusal(Refusal::expired, refusal);
  save_part("visit/refusal", VisitPart::seeds_hello, refusal);
  save_part("enrolment/refusal", EnrolmentPart::answer, refusal);
}

void make_order_file_seeds() {
  SeedNode seed;
  sim::World& world = seed.world();
  const SigningKey& key = world.authority();
  const sim::RootKeys root = sim::root_keys();
  sim::name_root(world, 0, root);
  const Bundle bundle = seed.bundle_for(sim::machine_key("visitor"));
  const ByteVector credential = join_record(bundle.credential.content, bundle.credential.signature);
  const AuthorityRecord features = sign_record(key, "sim", FeatureOrder{kViews, kThen});
  const ViewPtr view = first_view(kOrderedEraMin, 0, {}, {ViewMember::of(world.ledger_entry(0))});
  const std::map<std::string, ByteVector> files{
      {"bundle", encode_bundle(bundle)},
      {"closure",
       encode_record(
           sign_record(key, "sim", Closure{seed.invitation().key.public_key(), 0, kInvitationUsesMax, kThen, {}}))},
      {"era", encode_era_order({features, sign_view_order(key, world.cluster(), view)})},
      {"features", encode_record(features)},
      {"renewals", encode_renewals({world.cluster(), {}, {credential}})},
      {"revocation", encode_record(sign_record(key, "sim", Revocation{world.id(0), Serial{1}, kThen, "stolen"}))},
      {"root", encode_root_order({"sim", sim::state_of(world, 0).authorities})},
      {"succession",
       to_vector(sim::sign_succession(world, root, sim::next_authority(world), {.members = {0}})->file())}};
  std::string joined;
  for (const auto& [name, content] : files) {
    save("orders/" + name, content);
    joined += as_text(content);
  }
  const std::string block = to_text_block("ORDER", files.at("revocation"));
  save("orders/joined", joined + block);
  save("orders/mail", "Please apply these:\r\n> " + block + to_text_block("ORDER", files.at("features")));
  std::string utf16 = "\xff\xfe";
  for (const char c : block) utf16 += {c, '\0'};
  save("orders/utf16", utf16);
}

void make_tunnel_seeds() {
  // Both ends write. Then segments are lost, repeated and reordered, and a timeout passes.
  const std::string faults{0, 100, 1, 40, 5, 0, 9, 0, 7, 1, 5, 1, 4, 0, 4, 3, 2, 30, 5, 0, 4, 0};
  save("tunnel/faults", faults);
  ByteArray<limits::kPlain> buffer{};
  const Bytes forged =
      path::encode(path::Segment{1, path::Segment::Type::data, true, 3, 2, 5, as_bytes("forged")}, buffer);
  save("tunnel/forged", faults + std::string{10, static_cast<char>(forged.size())} + std::string(as_text(forged)));
  const ByteVector further(path::kFurtherAckSize, std::byte{0x55});
  const Bytes ack = path::encode(path::Segment{1, path::Segment::Type::ack, false, 256, 2, 5, further}, buffer);
  save("tunnel/further_ack", faults + std::string{10, static_cast<char>(ack.size())} + std::string(as_text(ack)));
}

}  // namespace

void make_parser_seeds() {
  make_enrolment_seeds();
  make_visit_seeds();
  make_order_file_seeds();
  make_tunnel_seeds();
}

}  // namespace quorumor::fuzz
