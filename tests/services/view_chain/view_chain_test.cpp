#include "support/view_cast.h"

#include <doctest/doctest.h>

namespace quorumor::test {

TEST_CASE("a step needs the precommits of a quorum of distinct voters for this change of this view") {
  const ViewCast cast(8);
  const ViewPtr view = cast.view(7);
  ViewStep step = cast.step(*view, cast.adding(7, 8));
  REQUIRE(follow_step(*view, *decode_view_step(encode_view_step(step)), cast.cluster)->members.size() == 8);
  CHECK_FALSE(follow_step(*view, step, ClusterId{}));
  CHECK_FALSE(follow_step(*cast.view(7, 100'001), step, cast.cluster));

  SUBCASE("one too few") { step.precommits.pop_back(); }
  SUBCASE("one twice") { step.precommits[1] = step.precommits[0]; }
  SUBCASE("no such voter") { step.precommits.back().voter = 7; }
  SUBCASE("another round") { ++step.round; }
  SUBCASE("another change") { step.change = encode_view_change(cast.removing(0, 1, RemovalReason::left)); }
  SUBCASE("prevotes") { step = cast.step(*view, cast.adding(7, 8), ViewStatement::Kind::prevote); }
  CHECK_FALSE(follow_step(*view, step, cast.cluster));
}

TEST_CASE("only an authority begins an era") {
  const ViewCast cast(4);
  const Authorities authorities(cast.authority.public_key(), cast.cluster);
  const ViewPtr view = cast.view(4, 100'000, 2);
  ByteVector order = encode_view_order(sign_view_order(cast.authority, cast.cluster, view));
  CHECK(open_view_order(order, authorities)->view->digest == view->digest);
  CHECK_FALSE(open_view_order(encode_view_order(sign_view_order(cast.key(cast.members[0].id), cast.cluster, view)),
                              authorities));
  order[order.size() - 3] ^= std::byte{1};  // a rank
  CHECK(decode_view_order(order));
  CHECK_FALSE(open_view_order(order, authorities));
}

TEST_CASE("a chain names the signers that the authority has admitted") {
  const ViewCast cast(5);
  const ViewPtr first = cast.view(1);
  ViewChain chain{.cluster = cast.cluster, .first = first, .steps = {cast.step(*first, cast.adding(1, 5))}};
  const ViewPtr last = follow_step(*first, chain.steps[0], cast.cluster);
  for (const std::size_t i : {1U, 2U, 2U}) {
    const NodeId id = cast.members[i].id;
    chain.confirmations.push_back({id, ViewStatement::confirming(*last).sign(cast.key(id), cast.cluster)});
  }
  chain.credentials = {cast.credential(cast.members[0], cast.authority),
                       cast.credential(cast.members[1], cast.key(cast.members[1].id)),
                       cast.credential(cast.members[2], cast.authority),
                       cast.credential(cast.members[2], cast.authority),
                       cast.credential(cast.members[3], cast.authority)};
  const auto check = [&] {
    return check_view_chain(decode_view_chain(encode_view_chain(chain)).value(), cast.authority.public_key());
  };
  const CheckedChain checked = check().value();
  CHECK(checked.vouchers == std::vector<std::string>{"n0", "n2"});
  CHECK(checked.last->digest == last->digest);
  CHECK_FALSE(checked.is_ordered);

  SUBCASE("a forged order") { chain.order = Signature{}; }
  SUBCASE("a forged confirmation") { chain.confirmations[0].id = cast.members[3].id; }
  SUBCASE("a repeated step") { chain.steps.push_back(chain.steps[0]); }
  CHECK_FALSE(check());
}

TEST_CASE("a member that signed under two keys vouches for a chain once") {
  const ViewCast cast(3);
  ViewMember again = cast.members[1];
  again.id = cast.members[0].id;
  const ViewPtr first = cast.view(1);
  ViewChain chain{.cluster = cast.cluster, .first = first};
  ViewPtr view = first;
  const auto append = [&](const ViewChange& change) {
    chain.steps.push_back(cast.step(*view, change));
    view = follow_step(*view, chain.steps.back(), cast.cluster);
    REQUIRE(view != nullptr);
  };
  append({.added = {cast.members[2]}, .removed = {{again.id, RemovalReason::evicted}}});
  append({.added = {again}});
  const Signature second = ViewStatement::confirming(*view).sign(cast.key(cast.members[1].id), cast.cluster);
  chain.confirmations = {{again.id, second}};
  chain.credentials = {cast.credential(cast.members[0], cast.authority), cast.credential(again, cast.authority)};
  CHECK(check_view_chain(chain, cast.authority.public_key()).value().vouchers.size() == 1);
}

}  // namespace quorumor::test
