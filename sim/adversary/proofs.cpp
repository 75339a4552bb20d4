// Members that show proofs against others. They hold genuine claims of everybody, and have keys of their own: what they
// lack is one signature of the three.
#include "crypto/identity/record.h"
#include "sim/adversary/families.h"

namespace quorumor::sim {
namespace {

// In turn: a genuine claim beside one that its owner never signed; two claims that fit each other and were both signed
// by the liar; the same under a credential that the liar made for itself.
class ProofForger final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void act(Index liar) override {
    const auto victim = draw_victim();
    if (!victim || *victim == liar) return;
    ByteVector proof;
    with_core(world(), liar, [&](CoreAccess::Impl& impl) { proof = forge(impl.state, world().id(*victim)); });
    if (proof.empty()) return;
    count(tell(world(), liar, draw_audience(liar, *victim), [&](NodeParts&, const Member&, Message& message) {
      return add_rumor(message, {RumorKind::proof, proof, {}});
    }));
  }

  ByteVector forge(const NodeParts& own, const NodeId& victim) {
    const Member* const held = own.table.find(victim);
    if (held == nullptr || !held->core) return {};
    const auto sign = [&](const Core& core) {
      const auto content = encode_core(core);
      return join_record(content, own.identity.sign(SignDomain::core, own.cluster, content));
    };
    Core core = held->core->whole();
    core.next_event = Sequence{core.next_event.value ^ (1 + draw_below(1000))};
    Proof proof{RumorKind::core, to_vector(held->core->record), sign(core), held->credential->record};
    const unsigned kind = turn_++ % 3;
    if (kind > 0) {
      core.next_event = Sequence{core.next_event.value + 1};
      proof.first = sign(core);
    }
    if (kind == 2) {
      Credential credential = held->credential->whole();
      credential.identity = own.identity.public_key();
      credential.admitted.reset();  // the forgery claims the authority's signature
      const ByteVector content = encode_credential(credential);
      proof.credential = join_record(content, own.identity.sign(SignDomain::credential, own.cluster, content));
    }
    if (!is_valid(proof)) std::swap(proof.first, proof.second);
    return is_valid(proof) ? encode_proof(proof) : ByteVector{};
  }

  unsigned turn_ = 0;
};

}  // namespace

std::unique_ptr<Adversary> make_proof_forger(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<ProofForger>(part, std::move(context));
}

}  // namespace quorumor::sim
