// Seeds of the target `view_chain`.
#include "seeds.h"
#include "services/lease/lease_message.h"
#include "services/views/view_log.h"
#include "services/views/vote_file.h"
#include "support/view_cast.h"

namespace quorumor::fuzz {

void make_view_chain_seeds() {
  const test::ViewCast cast(102, 3);
  const ViewPtr first = cast.view(4, 100'000, 2);
  ViewChange change = cast.removing(2, 4, RemovalReason::silent);
  change.added = cast.adding(4, 5).added;
  change.added[0].roles = {"web"};
  const ViewStep step = cast.step(*first, change);
  const ViewPtr second = apply_change(*first, change);
  save_chosen("view_chain/view_retained", 0, encode_view(*second));
  save_chosen("view_chain/view_drawn", 0, encode_view(*cast.view(102)));
  save_chosen("view_chain/lease", 7, encode_lease_message({.scope = {"db", "eu"}}));
  save_chosen("view_chain/step", 1, encode_view_step(step));
  save_chosen("view_chain/order", 2, encode_view_order(sign_view_order(cast.authority, cast.cluster, first)));

  const ViewMember& signer = cast.members[0];
  const Signature confirmation = ViewStatement::confirming(*second).sign(cast.key(signer.id), cast.cluster);
  save_chosen("view_chain/chain", 3,
              encode_view_chain({.cluster = cast.cluster,
                                 .first = first,
                                 .steps = {step},
                                 .confirmations = {{signer.id, confirmation}},
                                 .credentials = {cast.credential(signer, cast.authority)}}));

  const ByteVector view = encode_view(*first);
  ByteVector both(2 + view.size() + step.change.size());
  Writer out(both);
  out.bytes16(view);
  out.raw(step.change);
  save_chosen("view_chain/change", 4, both);

  ViewLog log(ClusterId{});
  log.begin(first);
  log.append(step, second);
  save_chosen("view_chain/log", 5, log.encode());
  save("decode/views", log.encode());
  VoteFile votes{second->number, first->digest, {}, step.change, step};
  votes.state.round = step.round;
  votes.state.locked = votes.state.valid = agreement::Backed{step.round, change_value(*first, step.change)};
  save_chosen("view_chain/votes", 6, encode_vote_file({}, votes));
  save("decode/votes", encode_vote_file({}, votes));
  save("decode/view_order", encode_view_order(sign_view_order(cast.authority, cast.cluster, cast.view(4, 100'000, 2))));
}

}  // namespace quorumor::fuzz
