// The decoders of views, steps, orders, chains, changes, the files `views` and `votes`, and messages of the lease,
// chosen by the first byte. Whatever one accepts must encode again. A change is applied to any view, and must keep the
// bounds on its voters.
#include "services/views/chain/view_chain.h"
#include "input.h"
#include "services/lease/lease_message.h"
#include "services/views/view_log.h"
#include "services/views/vote_file.h"
#include "target.h"

using namespace quorumor;

namespace {

void check_voters(const AgreedView& view) {
  QUORUMOR_ASSERT(view.voters.size() > 3 * view.tolerated && view.quorum() + view.tolerated <= view.voters.size());
  QUORUMOR_ASSERT(2 * view.quorum() > view.voters.size() + view.tolerated);
}

void check_view(Bytes input) {
  const ViewPtr view = decode_view(input);
  if (!view) return;
  QUORUMOR_ASSERT(equal(encode_view(*view), input));
  check_voters(*view);
}

void check_step(Bytes input) {
  if (const auto step = decode_view_step(input)) QUORUMOR_ASSERT(equal(encode_view_step(*step), input));
}

void check_order(Bytes input) {
  if (const auto order = decode_view_order(input)) QUORUMOR_ASSERT(equal(encode_view_order(*order), input));
}

void check_chain(Bytes input) {
  const auto chain = decode_view_chain(input);
  if (!chain) return;
  QUORUMOR_ASSERT(equal(encode_view_chain(*chain), input));
  const auto checked = check_view_chain(*chain, PublicKey{});
  QUORUMOR_ASSERT(!checked || (!checked.value().is_ordered && checked.value().vouchers.empty()));
}

// view bytes16 | change
void check_change(Bytes input) {
  Reader reader(input);
  const ViewPtr before = decode_view(reader.bytes16());
  const Bytes encoded = reader.raw(reader.left());
  const auto change = decode_view_change(encoded);
  if (!change) return;
  QUORUMOR_ASSERT(equal(encode_view_change(*change), encoded));
  const ViewPtr after = before ? apply_change(*before, *change) : nullptr;
  if (!after) return;
  const ViewPtr again = decode_view(encode_view(*after));
  QUORUMOR_ASSERT(again && again->voters == after->voters);
  check_voters(*after);
}

// Both files are of the cluster whose id is zero.
void check_log(Bytes input) {
  const ByteVector file = fuzz::with_checksum(input, [](Bytes body) { return hash("quorumor view log", {body}); });
  const auto log = ViewLog::decode({}, file);
  if (!log) return;
  const auto again = ViewLog::decode({}, log->encode());
  QUORUMOR_ASSERT(again && again->view()->digest == log->view()->digest);
}

void check_votes(Bytes input) {
  const ByteVector file = fuzz::with_checksum(input, [](Bytes body) { return hash("quorumor vote file", {body}); });
  const auto votes = decode_vote_file({}, file);
  if (!votes) return;
  const auto again = decode_vote_file({}, encode_vote_file({}, *votes));
  QUORUMOR_ASSERT(again && again->state.locked == votes->state.locked && again->proposed == votes->proposed);
}

void check_lease(Bytes input) {
  if (const auto message = decode_lease_message(input)) QUORUMOR_ASSERT(equal(encode_lease_message(*message), input));
}

}  // namespace

FUZZ_TARGET(view_chain) {
  constexpr std::array kChecks{check_view,   check_step, check_order, check_chain,
                               check_change, check_log,  check_votes, check_lease};
  const std::size_t chosen = fuzz::choose(input, kChecks.size());
  kChecks[chosen](input);
}
