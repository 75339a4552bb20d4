// The format of the root's orders, and which of them a node obeys.
#include "services/succession/order/planned_order.h"
#include "services/succession/order/root_text.h"
#include "support/term_cast.h"
#include "support/view_cast.h"

#include <doctest/doctest.h>

namespace quorumor::test {
namespace {

struct RootOrderLab {
  SigningKey founder = named_key("founder");
  RootKeys root{"root"}, other{"other"};
  SuccessionHead first = first_term(founder, "prod", root.root);
  SuccessionHead second = order_of(root, first)->head();
  Authorities rootless{founder.public_key(), first.cluster()};

  Authorities rooted() const {
    Authorities out = rootless;
    REQUIRE(out.endorse(sign_term(founder, first.cluster(), first.first)) == Authorities::Fit::news);
    return out;
  }
  static Authorities pinned(Authorities held, const RootKeys& keys) {
    held.pin_root(keys.root.fingerprint());
    return held;
  }
  // The founder's key has leaked, and the thief has named a root too.
  SuccessionHead stolen() const {
    return order_of(other, first_term(founder, "prod", other.root), {.authority = "thief"})->head();
  }
  static HeadVerdict judge(const SuccessionHead& head, const Authorities& held) {
    return judge_succession(head, held, true);
  }
};

}  // namespace

TEST_CASE("order: a file has one encoding, and its head fixes its body") {
  const RootOrderLab lab;
  const SuccessionPtr order = order_of(lab.root, lab.first, {.is_planned = true});
  const SuccessionPtr read = Succession::decode(order->file());
  REQUIRE(read != nullptr);
  CHECK(equal(read->file(), order->file()));
  CHECK(read->order().is_planned);
  CHECK(read->check_members());
  CHECK(read->find(lone_keymaster().id, lone_keymaster().identity) != nullptr);
  CHECK(read->find(lone_keymaster().id, lab.founder.public_key()) == nullptr);

  ByteVector head = to_vector(order->encoded_head());
  for (std::size_t size = 0; size < head.size(); ++size) CHECK_FALSE(decode_succession_head(Bytes(head).first(size)));
  head.push_back({});
  CHECK_FALSE(decode_succession_head(head));
  ByteVector body = to_vector(order->body());
  body.back() ^= std::byte{1};
  CHECK(Succession::assemble(order->head(), body) == nullptr);
}

TEST_CASE("order: the format refuses a reused authority key, a list without a keymaster, and a repeated id") {
  const RootOrderLab lab;
  CHECK(order_of(lab.root, lab.first, {.authority = "founder"}) == nullptr);
  CHECK(order_of(lab.root, lab.second, {.authority = "founder"}) == nullptr);
  CHECK(order_of(lab.root, lab.second, {.authority = "heir"}) == nullptr);
  Credential plain = lone_keymaster();
  plain.draws.reset();
  CHECK(order_of(lab.root, lab.first, {.members = {plain}}) == nullptr);
  CHECK(order_of(lab.root, lab.first, {.members = {lone_keymaster(), lone_keymaster()}}) == nullptr);
}

TEST_CASE("order: it needs M different keys of the root") {
  const RootOrderLab lab;
  const SuccessionPtr one = order_of(lab.root, lab.first, {.signatures = 1});
  CHECK(lab.judge(one->head(), lab.rooted()) == HeadVerdict::too_few_signatures);
  CHECK(lab.judge(add_root_signature(*one, lab.root.keys[0])->head(), lab.rooted()) == HeadVerdict::too_few_signatures);
  CHECK(add_root_signature(*one, lab.other.keys[0]) == nullptr);
  CHECK(lab.judge(add_root_signature(*one, lab.root.keys[2])->head(), lab.rooted()) == HeadVerdict::next);
  // A complete later order does not make up for it.
  CHECK(lab.judge(order_of(lab.root, one->head(), {.authority = "third"})->head(), lab.rooted()) ==
        HeadVerdict::too_few_signatures);

  SuccessionHead twice = one->head();
  twice.orders.back().signatures.push_back(twice.orders.back().signatures.front());
  CHECK_FALSE(decode_succession_head(encode_succession_head(twice)));
}

TEST_CASE("order: each signature counts") {
  const RootOrderLab lab;
  SuccessionHead head = lab.second;
  SUBCASE("of a root key") { head.orders.back().signatures.back().signature[0] ^= std::byte{1}; }
  SUBCASE("of the term") { head.term_signature[0] ^= std::byte{1}; }
  SUBCASE("of the order") { head.order_signature[0] ^= std::byte{1}; }
  SUBCASE("another authority under the root's signatures") {
    head = order_of(lab.root, lab.first, {.authority = "thief", .signatures = 0})->head();
    head.orders.back().signatures = lab.second.orders.back().signatures;
  }
  CHECK(lab.judge(head, lab.rooted()) == HeadVerdict::forged);
}

TEST_CASE("order: a replay, another cluster's and a second root's change nothing") {
  const RootOrderLab lab;
  const SuccessionHead third = order_of(lab.root, lab.second, {.authority = "third"})->head();
  CHECK(lab.judge(third, lab.rooted()) == HeadVerdict::next);
  CHECK(lab.judge(third, third.authorities()) == HeadVerdict::present);
  CHECK(lab.judge(lab.second, third.authorities()) == HeadVerdict::older);
  CHECK(lab.judge(order_of(lab.root, first_term(lab.founder, "test", lab.root.root))->head(), lab.rooted()) ==
        HeadVerdict::foreign);
  CHECK(lab.judge(lab.stolen(), lab.rooted()) == HeadVerdict::other_root);
  CHECK(lab.judge(order_of(lab.other, lab.stolen(), {.authority = "third"})->head(), lab.second.authorities()) ==
        HeadVerdict::other_root);
}

TEST_CASE("order: a node without a root takes only one that its authority has named") {
  const RootOrderLab lab;
  CHECK(lab.judge(lab.second, lab.rootless) == HeadVerdict::next);
  CHECK(judge_succession(lab.second, lab.rootless, false) == HeadVerdict::no_root);
  SuccessionHead unnamed = lab.second;
  unnamed.first_signature = {};
  CHECK(lab.judge(unnamed, lab.rootless) == HeadVerdict::no_root);
  CHECK(lab.judge(unnamed, lab.pinned(lab.rootless, lab.root)) == HeadVerdict::next);
}

TEST_CASE("order: a pinned root overrides a learnt one, also in a later term") {
  const RootOrderLab lab;
  CHECK(lab.judge(lab.stolen(), lab.pinned(lab.rootless, lab.root)) == HeadVerdict::other_root);
  CHECK(lab.judge(lab.second, lab.pinned(lab.rooted(), lab.other)) == HeadVerdict::other_root);
  const Authorities misled = order_of(lab.other, lab.stolen(), {.authority = "third"})->head().authorities();
  CHECK(lab.judge(lab.second, misled) == HeadVerdict::older);
  CHECK(lab.judge(lab.second, lab.pinned(misled, lab.root)) == HeadVerdict::next);
}

TEST_CASE("order: a root that has handed over signs no further term") {
  const RootOrderLab lab;
  const SuccessionHead handed = order_of(lab.root, lab.first, {.root = lab.other.root})->head();
  const SuccessionHead third = order_of(lab.other, handed, {.authority = "third"})->head();
  CHECK(order_of(lab.root, handed, {.authority = "third"}) == nullptr);
  for (const Authorities& held : {lab.rooted(), handed.authorities(), lab.pinned(lab.rootless, lab.other)}) {
    CHECK(lab.judge(third, held) == HeadVerdict::next);
  }
  CHECK(lab.judge(handed, lab.pinned(lab.rootless, lab.other)) == HeadVerdict::other_root);
  CHECK(lab.judge(order_of(lab.root, lab.second, {.authority = "third"})->head(), handed.authorities()) ==
        HeadVerdict::other_root);
}

TEST_CASE("order: naming the pinned root does not replace its signature, and the refusal suggests no other root") {
  const RootOrderLab lab;
  const SuccessionHead named = order_of(lab.root, lab.second, {.authority = "thief", .root = lab.other.root})->head();
  for (const Authorities& learnt : {lab.rootless, lab.rooted(), lab.second.authorities()}) {
    const Authorities held = lab.pinned(learnt, lab.other);
    CHECK(lab.judge(named, held) == HeadVerdict::other_root);
    CHECK(refusal_text(HeadVerdict::other_root, named, held).find(to_hex(lab.root.root.fingerprint())) ==
          std::string::npos);
  }
}

TEST_CASE("order: the next term heals two orders for one term") {
  const RootOrderLab lab;
  const SuccessionHead twin = order_of(lab.root, lab.first, {.authority = "twin"})->head();
  CHECK(lab.judge(twin, lab.second.authorities()) == HeadVerdict::older);
  const SuccessionHead third = order_of(lab.root, twin, {.authority = "third"})->head();
  CHECK(lab.judge(third, lab.second.authorities()) == HeadVerdict::next);
  CHECK(lab.judge(third, twin.authorities()) == HeadVerdict::next);
}

TEST_CASE("a root's fingerprint is read as people paste it") {
  const Digest fingerprint = RootKeys("root").root.fingerprint();
  const std::string text = to_hex(fingerprint);
  for (const std::string& pasted :
       {text, " 0X" + text + "\r\n", text.substr(0, 2) + ":" + text.substr(2, 6) + "- " + text.substr(8)}) {
    CHECK(parse_root_fingerprint(pasted) == fingerprint);
  }
  for (const std::string& wrong : {std::string(), text.substr(1), text + "00", "g" + text.substr(1)}) {
    CHECK_FALSE(parse_root_fingerprint(wrong));
  }
}

TEST_CASE("a chain of a later term needs that term's authority, and that term's views") {
  const ViewCast cast(2);
  const SigningKey heir = named_key("heir"), thief = named_key("thief");
  const auto chain_by = [&](const SigningKey& authority) {
    const ViewPtr view = cast.view(2, 100'000, first_era_of(2));
    const Term term{.number = 2, .authority = authority.public_key(), .root = RootKeys("root").root};
    return ViewChain{.cluster = cast.cluster,
                     .first = view,
                     .order = sign_view_order(authority, cast.cluster, view).signature,
                     .endorsements = {sign_term(authority, cast.cluster, term)}};
  };
  const auto check = [](const ViewChain& chain, const SigningKey& trusted) {
    return check_view_chain(decode_view_chain(encode_view_chain(chain)).value(), trusted.public_key());
  };
  ViewChain chain = chain_by(heir);
  CHECK(check(chain, heir).value().term == 2);
  CHECK(check(chain, cast.authority).error().message.find("term 2") != std::string::npos);
  CHECK(check(chain_by(thief), heir).error().message.find("only the present authority") != std::string::npos);
  CHECK_FALSE(check(chain_by(thief), cast.authority));

  // A member that stays has confirmed a view of an era that the thief ordered.
  chain.first = cast.view(2, 100'000, 2);
  chain.order.reset();
  const NodeId id = cast.members[0].id;
  chain.confirmations = {{id, ViewStatement::confirming(*chain.first).sign(cast.key(id), cast.cluster)}};
  chain.credentials = {cast.credential(cast.members[0], heir)};
  CHECK_FALSE(check(chain, heir));
}

TEST_CASE("planned order: stopped voters are named only if the others are no quorum") {
  const ViewPtr view = ViewCast(7).view(7);
  std::set<NodeId> running;
  for (std::size_t i = 0; i + 1 < view->quorum(); ++i) running.insert(view->voters[i].id);
  const std::vector<NodeId> missing = voters_missing_for_quorum(*view, running);
  REQUIRE(missing.size() == view->voters.size() - running.size());
  CHECK_FALSE(running.contains(missing.front()));
  running.insert(missing.front());
  CHECK(voters_missing_for_quorum(*view, running).empty());
}

}  // namespace quorumor::test
