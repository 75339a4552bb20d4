// An *account* lists the admissions and members that a node knows. `quorumor admissions` prints it, and the offline
// authority reads it (`--from`) to learn whom the keymasters have admitted. admissions.h defines the other terms.
//
// The first line is "quorumor-admissions-1". Each further line is `[NAME] [@MARK] HEX`, with a signed record or a file
// as the last word.
//
//   no mark    the credential of a listed or forgotten member
//   @answers   the same, and the member answers this node
//   @issued    a credential whose node this node has never seen
//   @repeat    a repeat (wire/admission_records.h)
//   @self      this node's own credential
//   @current   the same, and this node has joined, so it knows the keymasters' latest admissions
//   @book      this keymaster's admission book
//   @holder    the credential of a member that answers, and holds a name that other members have too
//   @namesake  the credential of any other member with such a name
//   @keymaster the credential of another keymaster that answers this node
//   @direct    the credential of a listed member that the authority itself has signed
#pragma once

#include "base/bytes.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

struct AccountLine {
  enum class Mark : std::uint8_t {
    member,
    answers,
    issued,
    repeat,
    self,
    current,
    book,
    holder,
    namesake,
    keymaster,
    direct
  };
  Mark mark = Mark::member;
  ByteVector record;  // longer than a signature
  friend bool operator==(const AccountLine&, const AccountLine&) = default;

  // True for the first three marks, whose record is a credential that a keymaster has signed.
  bool is_admission() const noexcept { return mark <= Mark::issued; }
};
using Account = std::vector<AccountLine>;

std::string encode_account(const Account& account);
// Empty if the text is something else. Lines with an unknown mark are skipped.
std::optional<Account> parse_account(std::string_view text);

}  // namespace quorumor
