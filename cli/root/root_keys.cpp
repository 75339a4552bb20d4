// `quorumor root keygen` and `quorumor root fingerprint`.
#include "base/typed_text.h"
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "cli/common/weak_passphrase.h"
#include "cli/root/root_commands.h"
#include "pki/authority_key.h"
#include "pki/files/system_rng.h"
#include "pki/files/turn.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

struct RootKeyOptions {
  std::string key, out, passphrase_file;
  std::vector<std::string> keys;
  std::size_t threshold = 0;
  bool json = false;
};

// The key that an earlier run has made. Writes its public key if that run was cut off before.
Fallible<int> keep_root_key(const RootKeyOptions& o, const std::string& out, const Passphrase& passphrase) {
  const bool is_in_token = is_token_uri(o.key);
  const Failure taken = fail((may_exist(o.key) ? o.key : out) + " exists, and a new key overwrites no file; " +
                             "repeat the options that made it, or give another name");
  const auto key = open_key_at(o.key, KeyRole::root, passphrase);
  if (!key || (!is_in_token && passphrase && open_key_at(o.key, KeyRole::root, std::nullopt))) return taken;
  const std::string hex = to_hex(key.value().public_key());
  if (!may_exist(out)) {
    BOOST_OUTCOME_TRYV(write_file_atomically(out, as_bytes(hex + "\n"), Privacy::open));
  } else if (const auto held = read_public_key(out); !held || held.value() != key.value().public_key()) {
    return fail(out + " exists and is not this key's public key; give --out another name");
  }
  return print_answer(
      o.json,
      "Kept the root key in " + (is_in_token ? "its token" : o.key) + ". Its public key is in " + out + ":\n" + hex +
          "\n",
      {{"key", hex}, {"file", out}, {"sealed", !is_in_token && passphrase.has_value()}, {"created", false}});
}

Fallible<int> make_root_key(const RootKeyOptions& o) {
  const bool is_in_token = is_token_uri(o.key);
  if (is_in_token && o.out.empty()) return misuse("a key in a token needs --out FILE for its public key");
  const std::string out = o.out.empty() ? o.key + ".pub" : o.out;
  if (out == "-" || o.key == "-") return misuse("--key and --out take files; the public key is printed too");
  if (std::filesystem::path(out).lexically_normal() == std::filesystem::path(o.key).lexically_normal()) {
    return misuse("--key and --out name the same file; leave --out out");
  }
  BOOST_OUTCOME_TRYV(check_may_create(out));
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({o.passphrase_file, {}}));
  if (!is_in_token) {
    BOOST_OUTCOME_TRYV(check_may_create(o.key));
  }
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(folder_of(is_in_token ? out : o.key)));
  if (may_exist(out) || (!is_in_token && may_exist(o.key))) return keep_root_key(o, out, passphrase);
  if (!is_in_token) warn_if_weak(passphrase);
  SystemRng rng;
  BOOST_OUTCOME_TRY(const NewKey made, create_key_at(o.key, KeyRole::root, passphrase, rng));
  if (!made.warning.empty()) warn(made.warning);
  const std::string key = to_hex(made.key.public_key());
  if (const auto written = write_file_atomically(out, as_bytes(key + "\n"), Privacy::open); !written) {
    return fail(written.error().message + "; the key was made, so save its public key yourself: " + key);
  }
  const std::string where = is_in_token ? "its token" : o.key + (passphrase ? ", sealed" : ", not sealed");
  return print_answer(
      o.json,
      "Made a root key in " + where + ". Keep it offline, apart from the authority and the other root " +
          "keys.\nWrote its public key to " + out + ":\n" + key + "\n",
      {{"key", key}, {"file", out}, {"sealed", !is_in_token && passphrase.has_value()}, {"created", true}});
}

Fallible<int> print_root_fingerprint(const RootKeyOptions& o) {
  BOOST_OUTCOME_TRY(const Root root, read_root(o.keys, o.threshold, "--threshold"));
  const std::string fingerprint = to_hex(root.fingerprint());
  return print_answer(o.json, fingerprint + "\n", {{"root", fingerprint}});
}

}  // namespace

Fallible<PublicKey> read_public_key(const std::string& word) {
  auto key = array_from_hex<sizeof(PublicKey)>(word_from(word));
  if (!key) {
    if (is_token_uri(word) || !may_exist(word)) {
      const std::string named = is_token_uri(word) ? "a token's URI" : "'" + word + "'";
      return fail(named + " is neither a public key of 64 hexadecimal digits nor a file; give one of them");
    }
    BOOST_OUTCOME_TRY(const auto content, read_existing_file(word, kKeyFileBytesMax, Privacy::open));
    if (const auto text = saved_text(as_text(content.view())))
      key = array_from_hex<sizeof(PublicKey)>(word_from(*text));
    if (!key)
      return fail(word + " is not a public key; give a file with only its 64 hexadecimal digits, such as KEY.pub");
  }
  if (!is_valid_public_key(*key)) return fail(word + " is not a valid public key; copy it again");
  return *key;
}

Fallible<Root> read_root(const std::vector<std::string>& words, std::size_t threshold, const std::string& option) {
  if (words.size() > kRootKeysMax) return misuse("a root has at most " + std::to_string(kRootKeysMax) + " keys");
  std::vector<PublicKey> keys;
  for (const std::string& word : words) {
    BOOST_OUTCOME_TRY(const PublicKey key, read_public_key(word));
    keys.push_back(key);
  }
  if (threshold < 1 || threshold > keys.size()) {
    return misuse(option + " takes 1 to the number of the root's keys, which is " + std::to_string(keys.size()));
  }
  auto root = Root::make(threshold, std::move(keys));
  if (!root) return misuse("one key of the root is given twice; give different keys");
  return std::move(*root);
}

void add_root_keys(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("keygen", "Make one key of a root, and write its public key");
  auto o = std::make_shared<RootKeyOptions>();
  add_path(c, "--key", o->key, "The file to make, or the PKCS#11 URI of a key in a token")->required();
  add_path(c, "--out", o->out, "Where to write the public key (the key's file with .pub)");
  add_path(c, "--passphrase-file", o->passphrase_file,
           "Seal the key with the passphrase in this file; for a token, its PIN ('-': standard input)");
  c->footer("Example:\n  quorumor root keygen --key alice --passphrase-file pass.txt");
  run_with(c, o, chosen, make_root_key);

  c = group->add_subcommand("fingerprint", "Print a root's fingerprint, for the setting root");
  o = std::make_shared<RootKeyOptions>();
  c->add_option("KEY", o->keys, "The root's public keys, or their files")->required();
  c->add_option("--threshold", o->threshold, "How many of them must sign")->required();
  c->footer("Example:\n  quorumor root fingerprint --threshold 2 alice.pub bob.pub carol.pub");
  run_with(c, o, chosen, print_root_fingerprint);
}

}  // namespace quorumor
