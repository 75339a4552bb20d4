// Why a command that brings a record of the authority was refused. Nothing has changed then.
#pragma once

#include <cstdint>

namespace quorumor {

enum class VerdictError : std::uint8_t {  // of revoke, force_leave and enable
  malformed,                              // not a record of this kind, or one without effect
  wrong_signature,                        // not by this cluster's authority
  own,                                    // the record is about this node, which could not spread it any more
  full,                                   // this node holds the maximum number of records
  ending                                  // this node is silenced or revoked
};
enum class RenewError : std::uint8_t {
  malformed,
  wrong_signature,  // not by this cluster's authority
  other_node,       // another NodeId
  other_key,        // the same NodeId with another identity key: this requires a restart
  not_newer,        // a serial that is not greater than the present one
  expired,          // by this node's clock: no member would accept it
  not_yet,          // it begins later, by this node's clock
  revoked,          // its serial is revoked too
  ending
};
const char* to_string(VerdictError error) noexcept;  // one phrase for a person
const char* to_string(RenewError error) noexcept;

}  // namespace quorumor
