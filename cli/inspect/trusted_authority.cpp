#include "cli/inspect/trusted_authority.h"

#include "pki/authority_directory.h"
#include "pki/files/carried.h"
#include "pki/files/file.h"
#include "pki/succession/term_plan.h"

namespace quorumor {
namespace {

// Anybody can write the record, so the number is only a claim.
std::uint32_t stated_term(std::span<const ByteVector> chain) {
  const auto stated = chain.empty() ? std::nullopt : decode_term_record(chain.front());
  return stated ? stated->number : 1;
}

std::optional<PublicKey> key_in_file(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kSpace);
  if (first == std::string_view::npos) return std::nullopt;
  return array_from_hex<32>(text.substr(first, text.find_last_not_of(kSpace) + 1 - first));
}

Fallible<TrustedAuthority> authority_of_order(Bytes file, const std::string& name) {
  BOOST_OUTCOME_TRY(const SuccessionPtr order, open_succession(file, name));
  const Authorities newest = order->head().authorities();
  const HeadVerdict verdict = judge_succession(order->head(), newest, false);
  if (verdict != HeadVerdict::present) return fail(refusal_text(verdict, order->head(), newest));
  return TrustedAuthority{order->term().authority, order->term().number};
}

Fallible<TrustedAuthority> find_authority(const std::string& given, std::uint32_t term_of_key) {
  if (const auto key = array_from_hex<32>(given)) return TrustedAuthority{*key, term_of_key};
  std::error_code ignored;
  if (std::filesystem::is_directory(given, ignored)) {
    BOOST_OUTCOME_TRY(const auto directory, AuthorityDirectory::open(given));
    const Term& term = directory.term();
    return TrustedAuthority{term.authority, term.number, !term.root.empty()};
  }
  constexpr std::size_t kOrderTextMax = 2 * kSuccessionBytesMax;
  BOOST_OUTCOME_TRY(const auto content, read_file(given, kOrderTextMax, Privacy::open));
  if (content) {
    if (const auto key = key_in_file(as_text(*content))) return TrustedAuthority{*key, term_of_key};
    const auto record = from_carried(*content, kSuccessionBytesMax, given);
    if (record && as_text(record.value()).starts_with(kSuccessionMagic))
      return authority_of_order(record.value(), given);
  }
  return misuse(
      "'" + given +
      "' is neither an authority's public key (64 hexadecimal digits), nor a file with one, nor an "
      "authority's directory, nor an order from `quorumor root propose`; `quorumor authority show` prints the key");
}

}  // namespace

// The advice never names the authority of the file's term, because that key may be stolen.
std::optional<std::string> TrustedAuthority::refusal(std::span<const ByteVector> chain) const {
  const std::uint32_t stated = stated_term(chain);
  if (stated == term) return std::nullopt;
  return "the file is of term " + std::to_string(stated) + ", and --authority is taken for term " +
         std::to_string(term) +
         (stated < term
              ? "; a thief of a former authority's key may have made the file"
              : "; give the root's newest order as --authority, or the present authority's key with its --term");
}

Fallible<TrustedAuthority> read_trusted_authority(const std::string& given, std::optional<std::uint32_t> term) {
  if (term && (*term < 1 || *term > kTermsMax)) return misuse("--term takes 1 to " + std::to_string(kTermsMax));
  BOOST_OUTCOME_TRY(const TrustedAuthority found, find_authority(given, term.value_or(1)));
  if (term && *term != found.term) {
    return misuse(given + " is of term " + std::to_string(found.term) + ", not " + std::to_string(*term) +
                  "; give the root's newest order as --authority, without --term");
  }
  return found;
}

std::string term_option_for(std::span<const ByteVector> chain) {
  const std::uint32_t term = stated_term(chain);
  return term > 1 ? " --term " + std::to_string(term) : std::string();
}

}  // namespace quorumor
