#include "services/keys/keymaster/rotation_watch.h"

#include "base/duration_text.h"
#include "services/keys/keymaster/keymaster.h"
#include "services/operations/interface.h"

namespace quorumor {
namespace {

std::vector<Gauge> rotation_gauges(const Services& services) {
  const auto seconds = [](Duration time) { return static_cast<std::uint64_t>(time / 1s); };
  return {{"epoch_age_seconds", "Age of the newest epoch whose key this node holds; 0: none.",
           seconds(services.get<Keymaster>().key_age())},
          {"rotate_interval_seconds", "This keymaster's rotate_interval; 0: this node does not rotate by itself.",
           services.get<Keymaster>().is_keymaster() ? seconds(services.get<RotationWatch>().interval()) : 0},
          {"revoked_key",
           "1 if an evicted keymaster made the newest key, or if that key displaced the rotation after a revocation.",
           services.get<RotationWatch>().revoked_key() ? 1U : 0U}};
}

boost::json::value revoked_key_section(const Services& services) {
  return api::to_json(services.get<RotationWatch>().revoked_key());
}

std::string revoked_key_line(const boost::json::value& section) {
  const auto key = api::from_json<api::RevokedKey>(section);
  const std::string cause = key.missed_revocation
                                ? "by " + key.signer + " without a revocation, so the revoked member may have it"
                                : "under a credential of " + key.signer + " that is evicted";
  return "the newest key (epoch " + key.epoch + ") was made " + cause +
         "; run `quorumor keys rotate --dir KEYMASTERDIR`";
}

CheckResult check_revoked_key(const boost::json::value& section) {
  return CheckResult::warning("key", revoked_key_line(section));
}

const ServiceInterface& rotation_watch_interface() {
  static const ServiceInterface offered{
      .notices = {{.kind = kRotationOverdueNotice,
                   .name = "rotation_overdue",
                   .text = "This keymaster cannot rotate, and its newest key is older than twice `rotate_interval`. "
                           "Repeated every hour."}},
      .gauges = rotation_gauges,
      .status = {{"revoked_key", revoked_key_section, "warning", revoked_key_line, check_revoked_key}}};
  return offered;
}

}  // namespace

constexpr ServiceDeclaration RotationWatch::kDeclaration{.name = "rotation_watch",
                                                         .make = make_service<RotationWatch>,
                                                         .interface = rotation_watch_interface};

std::optional<std::string> RotationWatch::problem() const {
  const Keymaster& keymaster = s_.services.get<Keymaster>();
  if (!keymaster.is_overdue()) return std::nullopt;
  const std::string_view reason = keymaster.obstacle();
  return "the newest key is older than twice rotate_interval (" + to_text(interval()) +
         "): " + std::string(reason.empty() ? "this node is about to rotate it" : reason);
}

std::optional<api::RevokedKey> RotationWatch::revoked_key() const {
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  if (newest == nullptr) return std::nullopt;
  const bool is_out = is_signer_out(s_.verdicts, newest->announcement.announcement);
  if (!is_out && !has_missed_revocation(s_.ring, s_.verdicts)) return std::nullopt;
  const NodeId& id = newest->announcement.announcement.signer;
  const Member* const signer = s_.table.find(id);
  return api::RevokedKey{api::U64(newest->epoch().value),
                         signer != nullptr ? std::string(signer->credential->credential.name) : to_hex(id), !is_out};
}

void RotationWatch::on_timer() {
  const Keymaster& keymaster = s_.services.get<Keymaster>();
  const std::string_view reason = keymaster.obstacle();
  if (reason.empty() || !keymaster.is_overdue()) {
    told_reason_ = {};
    return;
  }
  if (!told_reason_.empty() && s_.now < told_at_ + (reason == told_reason_ ? kRepeatAfter : kNewReasonAfter)) return;
  told_reason_ = reason;
  told_at_ = s_.now;
  s_.event(kRotationOverdueNotice, *s_.self, *problem());
}

}  // namespace quorumor
