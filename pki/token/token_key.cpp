#include "pki/token/token_key.h"

#if __has_include(<p11-kit/p11-kit.h>)

#include "crypto/primitives/external_signer.h"
#include "pki/files/hidden_characters.h"
#include "pki/token/token_uri.h"

#include <dlfcn.h>
#include <p11-kit/p11-kit.h>
#include <p11-kit/uri.h>

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

namespace quorumor {
namespace {

// --- p11-kit ---

constexpr const char* kLibrary = "libp11-kit.so.0";

// The library is never closed.
struct P11Kit {
  void* library = ::dlopen(kLibrary, RTLD_NOW | RTLD_LOCAL);
  bool is_complete = library != nullptr;

  template <class Function>
  Function* find(const char* name) noexcept {
    void* const found = is_complete ? ::dlsym(library, name) : nullptr;
    is_complete = found != nullptr;
    return reinterpret_cast<Function*>(found);
  }

#define QUORUMOR_P11_KIT(name) decltype(p11_kit_##name)* name = find<decltype(p11_kit_##name)>("p11_kit_" #name)
  QUORUMOR_P11_KIT(be_quiet);
  QUORUMOR_P11_KIT(message);
  QUORUMOR_P11_KIT(strerror);
  QUORUMOR_P11_KIT(module_for_name);
  QUORUMOR_P11_KIT(module_load);
  QUORUMOR_P11_KIT(module_release);
  QUORUMOR_P11_KIT(modules_load);
  QUORUMOR_P11_KIT(modules_release);
  QUORUMOR_P11_KIT(uri_any_unrecognized);
  QUORUMOR_P11_KIT(uri_free);
  QUORUMOR_P11_KIT(uri_get_attribute);
  QUORUMOR_P11_KIT(uri_get_module_name);
  QUORUMOR_P11_KIT(uri_get_module_path);
  QUORUMOR_P11_KIT(uri_get_pin_source);
  QUORUMOR_P11_KIT(uri_get_slot_id);
  QUORUMOR_P11_KIT(uri_match_module_info);
  QUORUMOR_P11_KIT(uri_match_slot_info);
  QUORUMOR_P11_KIT(uri_match_token_info);
  QUORUMOR_P11_KIT(uri_new);
  QUORUMOR_P11_KIT(uri_parse);
#undef QUORUMOR_P11_KIT
};

const P11Kit& kit() {
  static const P11Kit opened;
  return opened;
}

std::string reason_of(CK_RV result) { return std::string(" (") + kit().strerror(result) + ")"; }

// --- the URI ---

using ParsedUri = std::shared_ptr<P11KitUri>;
using Template = std::vector<CK_ATTRIBUTE>;

// PKCS#11 declares its inputs without const, and does not change them.
CK_BYTE* input_of(Bytes bytes) noexcept { return const_cast<CK_BYTE*>(uchar(bytes)); }

// The attribute points into `content`.
template <class T>
CK_ATTRIBUTE attribute_of(CK_ATTRIBUTE_TYPE type, const T& content) noexcept {
  return {type, const_cast<T*>(&content), sizeof(T)};
}

CK_ATTRIBUTE text_attribute(CK_ATTRIBUTE_TYPE type, std::string_view text) noexcept {
  return {type, input_of(as_bytes(text)), text.size()};
}

// The URI's object and id. Its type is ignored, because it names a pair of keys.
Template names_in(const ParsedUri& uri) {
  Template out;
  for (const CK_ATTRIBUTE_TYPE type : {CKA_LABEL, CKA_ID}) {
    const CK_ATTRIBUTE* const name = kit().uri_get_attribute(uri.get(), type);
    if (name != nullptr && name->ulValueLen != 0) out.push_back(*name);
  }
  return out;
}

Fallible<ParsedUri> parse_uri(const std::string& text) {
  if (!kit().is_complete) {
    return fail(std::string("a PKCS#11 URI needs p11-kit, and ") + kLibrary +
                " cannot be loaded; install the package libp11-kit0 (Debian, Ubuntu) or p11-kit");
  }
  kit().be_quiet();
  ParsedUri uri(kit().uri_new(), kit().uri_free);
  if (!uri || kit().uri_parse(text.c_str(), P11_KIT_URI_FOR_ANY, uri.get()) != P11_KIT_URI_OK ||
      kit().uri_any_unrecognized(uri.get()) != 0) {
    return misuse("the PKCS#11 URI has a malformed or unknown attribute; write it as " + std::string(kTokenUriExample));
  }
  if (names_in(uri).empty()) {
    return misuse("the PKCS#11 URI has neither object= nor id=; write it in quotes, as " +
                  std::string(kTokenUriExample));
  }
  return uri;
}

// Empty if there is none. The path is absolute, because the URI is stored, and later commands may run in other
// directories.
Fallible<WipedBytes> read_pin(const ParsedUri& uri, const Passphrase& given) {
  const char* const source = kit().uri_get_pin_source(uri.get());
  std::string_view path = source != nullptr ? source : "";
  if (path.starts_with("file:")) path.remove_prefix(path.starts_with("file:///") ? 7 : 5);
  if (source != nullptr && !path.starts_with('/')) {
    return misuse("the pin-source of the PKCS#11 URI must be a file's absolute path, as in ?pin-source=/PATH");
  }
  if (given) return WipedBytes(to_vector(given->view()));
  BOOST_OUTCOME_TRY(const auto stored, read_passphrase({std::string(path), {}}));
  return WipedBytes(stored ? to_vector(stored->view()) : ByteVector());
}

// --- modules and tokens ---

struct Slot {
  CK_FUNCTION_LIST* module = nullptr;
  CK_SLOT_ID id = 0;
  CK_FLAGS flags = 0;  // of its token
};

// p11-kit counts the users of each module, so a process can have several of these.
class Modules {
 public:
  Modules() = default;
  Modules(const Modules&) = delete;
  Modules& operator=(const Modules&) = delete;
  ~Modules() {
    for (CK_FUNCTION_LIST* module : started_) module->C_Finalize(nullptr);
    if (by_path_ != nullptr) kit().module_release(by_path_);
    if (registered_ != nullptr) kit().modules_release(registered_);
  }

  // Starts the module that the URI names, or all registered modules. Call it once.
  Fallible<Slot> find_token(const ParsedUri& uri, const std::string& name) {
    BOOST_OUTCOME_TRY(const auto modules, load(uri));
    std::vector<Slot> found;
    std::string trouble;
    for (CK_FUNCTION_LIST* module : modules) {
      CK_RV result = module->C_Initialize(nullptr);
      if (result == CKR_OK) {
        started_.push_back(module);
        result = add_tokens(module, uri, found);
      }
      if (result != CKR_OK) trouble = ", and a module failed" + reason_of(result);
    }
    if (found.size() == 1) return found.front();
    if (found.empty()) {
      return fail("no token matches " + name + trouble +
                  "; connect the token, and check the URI with `p11-kit list-modules`");
    }
    return fail(std::to_string(found.size()) + " tokens match " + name + "; add token= or serial= to the URI");
  }

 private:
  static constexpr CK_ULONG kSlotsMax = 4096;

  static Failure not_loaded(const std::string& what) {
    const char* const why = kit().message();
    return fail("cannot load " + what + (why != nullptr ? std::string(" (") + why + ")" : "") +
                "; install the token's PKCS#11 module, or correct its name");
  }

  Fallible<std::vector<CK_FUNCTION_LIST*>> load(const ParsedUri& uri) {
    std::vector<CK_FUNCTION_LIST*> out;
    if (const char* const path = kit().uri_get_module_path(uri.get())) {
      by_path_ = kit().module_load(path, 0);
      if (by_path_ == nullptr) return not_loaded("the URI's module-path");
      out.push_back(by_path_);
      return out;
    }
    registered_ = kit().modules_load(nullptr, 0);
    if (registered_ == nullptr) return not_loaded("the modules of p11-kit");
    if (const char* const name = kit().uri_get_module_name(uri.get())) {
      out.push_back(kit().module_for_name(registered_, name));
      if (out.front() == nullptr) return not_loaded(std::string("the module '") + name + "'");
      return out;
    }
    for (CK_FUNCTION_LIST** module = registered_; *module != nullptr; ++module) out.push_back(*module);
    return out;
  }

  static CK_RV add_tokens(CK_FUNCTION_LIST* module, const ParsedUri& uri, std::vector<Slot>& found) {
    CK_INFO info{};
    CK_RV result = module->C_GetInfo(&info);
    if (result != CKR_OK || kit().uri_match_module_info(uri.get(), &info) == 0) return result;
    std::vector<CK_SLOT_ID> ids(kSlotsMax);
    CK_ULONG size = kSlotsMax;
    result = module->C_GetSlotList(CK_TRUE, ids.data(), &size);
    if (result != CKR_OK) return result;
    ids.resize(std::min(size, kSlotsMax));
    const CK_SLOT_ID wanted = kit().uri_get_slot_id(uri.get());  // all ones if the URI has none
    for (const CK_SLOT_ID id : ids) {
      CK_SLOT_INFO slot{};
      CK_TOKEN_INFO token{};
      if ((wanted == ~CK_SLOT_ID{0} || wanted == id) && module->C_GetSlotInfo(id, &slot) == CKR_OK &&
          module->C_GetTokenInfo(id, &token) == CKR_OK && (token.flags & CKF_TOKEN_INITIALIZED) != 0 &&
          kit().uri_match_slot_info(uri.get(), &slot) != 0 && kit().uri_match_token_info(uri.get(), &token) != 0) {
        found.push_back({module, id, token.flags});
      }
    }
    return CKR_OK;
  }

  CK_FUNCTION_LIST* by_path_ = nullptr;
  CK_FUNCTION_LIST** registered_ = nullptr;
  std::vector<CK_FUNCTION_LIST*> started_;
};

// --- a session ---

constexpr CK_BBOOL kTrue = CK_TRUE, kFalse = CK_FALSE;
constexpr CK_OBJECT_CLASS kPrivateKey = CKO_PRIVATE_KEY, kPublicKey = CKO_PUBLIC_KEY, kDataObject = CKO_DATA;
// PKCS#11 allows both forms in DER: the OID 1.3.101.112, and the curve's name. A YubiHSM 2 takes only the name.
constexpr std::string_view kCurveOid = "\x06\x03\x2b\x65\x70", kCurveName = "\023\014edwards25519";

using Objects = std::vector<CK_OBJECT_HANDLE>;

// It does not log out, because the process may have another session with this token. Closing the last one does that.
class Session {
 public:
  Session(std::string name, ParsedUri uri, WipedBytes pin)
      : name_(std::move(name)), uri_(std::move(uri)), pin_(std::move(pin)) {}
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  ~Session() {
    if (handle_ != CK_INVALID_HANDLE) slot_.module->C_CloseSession(handle_);
  }

  const std::string& name() const noexcept { return name_; }
  Template names() const { return names_in(uri_); }

  Fallible<void> open() {
    BOOST_OUTCOME_TRY(slot_, modules_.find_token(uri_, name_));
    BOOST_OUTCOME_TRYV(begin(0));
    return !pin_.view().empty() || (slot_.flags & CKF_LOGIN_REQUIRED) != 0 ? log_in(CKU_USER) : success();
  }

  // Ends an operation that a token has left open after an error.
  Fallible<void> reopen() { return begin(0); }

  // At most two, which is enough to tell that the template is ambiguous.
  Fallible<Objects> find(const CK_OBJECT_CLASS& kind, Template wanted) const {
    wanted.push_back(attribute_of(CKA_CLASS, kind));
    BOOST_OUTCOME_TRYV(check(slot_.module->C_FindObjectsInit(handle_, wanted.data(), wanted.size()), "search"));
    Objects out;
    CK_RV result = CKR_OK;
    for (CK_ULONG got = 1; result == CKR_OK && got == 1 && out.size() < 2;) {
      CK_OBJECT_HANDLE object = CK_INVALID_HANDLE;
      result = slot_.module->C_FindObjects(handle_, &object, 1, &got);
      if (result == CKR_OK && got == 1) out.push_back(object);
    }
    slot_.module->C_FindObjectsFinal(handle_);
    BOOST_OUTCOME_TRYV(check(result, "search"));
    return out;
  }

  // Empty if the object lacks the attribute, or if it is too long to be of use here.
  Fallible<ByteVector> read(CK_OBJECT_HANDLE object, CK_ATTRIBUTE_TYPE type) const {
    constexpr std::size_t kAttributeBytesMax = 1024;
    ByteVector out(kAttributeBytesMax);
    CK_ATTRIBUTE attribute{type, out.data(), out.size()};
    const CK_RV result = slot_.module->C_GetAttributeValue(handle_, object, &attribute, 1);
    if (result == CKR_ATTRIBUTE_TYPE_INVALID || result == CKR_BUFFER_TOO_SMALL) return ByteVector();
    BOOST_OUTCOME_TRYV(check(result, "read"));
    out.resize(attribute.ulValueLen <= out.size() ? attribute.ulValueLen : 0);
    return out;
  }

  template <class T>
  Fallible<bool> has(CK_OBJECT_HANDLE object, CK_ATTRIBUTE_TYPE type, const T& expected) const {
    BOOST_OUTCOME_TRY(const ByteVector content, read(object, type));
    return equal(content, std::as_bytes(std::span(&expected, 1)));
  }

  Fallible<void> generate() {
    BOOST_OUTCOME_TRYV(begin(CKF_RW_SESSION));
    Template public_half = names(), private_half = names();
    public_half.insert(public_half.end(), {attribute_of(CKA_TOKEN, kTrue), attribute_of(CKA_VERIFY, kTrue),
                                           attribute_of(CKA_PRIVATE, kFalse), CK_ATTRIBUTE{}});
    private_half.insert(private_half.end(), {attribute_of(CKA_TOKEN, kTrue), attribute_of(CKA_SIGN, kTrue),
                                             attribute_of(CKA_PRIVATE, kTrue), attribute_of(CKA_SENSITIVE, kTrue),
                                             attribute_of(CKA_EXTRACTABLE, kFalse)});
    CK_MECHANISM mechanism{CKM_EC_EDWARDS_KEY_PAIR_GEN, nullptr, 0};
    CK_OBJECT_HANDLE public_key = CK_INVALID_HANDLE, private_key = CK_INVALID_HANDLE;
    CK_RV result = CKR_OK;
    for (const std::string_view curve : {kCurveOid, kCurveName}) {
      public_half.back() = text_attribute(CKA_EC_PARAMS, curve);
      result = slot_.module->C_GenerateKeyPair(handle_, &mechanism, public_half.data(), public_half.size(),
                                               private_half.data(), private_half.size(), &public_key, &private_key);
      if (result == CKR_OK) return success();
      // Tokens refuse a form with different codes. After a fault, the first key may exist.
      if (const auto made = find(kPrivateKey, names()); !made || !made.value().empty()) break;
    }
    return fail("cannot generate " + name_ + reason_of(result) +
                "; generate an Ed25519 key with the token's own tool, then run the same command again");
  }

  // A note is a data object, of which only the label matters. Many smart cards store none, so errors are ignored.
  bool has_note(const std::string& label) const {
    const auto found = find(kDataObject, {text_attribute(CKA_LABEL, label)});
    return found && !found.value().empty();
  }

  void add_note(const std::string& label) {
    if (has_note(label) || !begin(CKF_RW_SESSION)) return;
    Template note{attribute_of(CKA_CLASS, kDataObject), attribute_of(CKA_TOKEN, kTrue),
                  text_attribute(CKA_LABEL, label), text_attribute(CKA_VALUE, label)};
    CK_OBJECT_HANDLE object = CK_INVALID_HANDLE;
    slot_.module->C_CreateObject(handle_, note.data(), note.size(), &object);
  }

  Fallible<Signature> sign(CK_OBJECT_HANDLE key, Bytes message) const {
    BOOST_OUTCOME_TRY(const bool needs_pin, has(key, CKA_ALWAYS_AUTHENTICATE, kTrue));
    CK_MECHANISM mechanism{CKM_EDDSA, nullptr, 0};
    BOOST_OUTCOME_TRYV(check(slot_.module->C_SignInit(handle_, &mechanism, key), "sign with"));
    if (needs_pin) {
      BOOST_OUTCOME_TRYV(log_in(CKU_CONTEXT_SPECIFIC));
    }
    Signature out{};
    CK_ULONG size = out.size();
    BOOST_OUTCOME_TRYV(
        check(slot_.module->C_Sign(handle_, input_of(message), message.size(), uchar(MutableBytes(out)), &size),
              "sign with"));
    return out;
  }

 private:
  Fallible<void> check(CK_RV result, const char* action) const {
    if (result == CKR_OK) return success();
    return fail(std::string("cannot ") + action + " " + name_ + reason_of(result) +
                "; check the token, then run the same command again");
  }

  // Opens the new session before it closes the old one, so that the login lasts.
  Fallible<void> begin(CK_FLAGS flags) {
    CK_SESSION_HANDLE opened = CK_INVALID_HANDLE;
    BOOST_OUTCOME_TRYV(
        check(slot_.module->C_OpenSession(slot_.id, CKF_SERIAL_SESSION | flags, nullptr, nullptr, &opened),
              flags == 0 ? "open" : "generate"));
    if (handle_ != CK_INVALID_HANDLE) slot_.module->C_CloseSession(handle_);
    handle_ = opened;
    return success();
  }

  // A token with a keypad takes its PIN there.
  Fallible<void> log_in(CK_USER_TYPE user) const {
    const Bytes pin = pin_.view();
    if (pin.empty() && (slot_.flags & CKF_PROTECTED_AUTHENTICATION_PATH) == 0) {
      return fail(name_ + " needs a PIN; give a file that holds it as the passphrase, or as the URI's pin-source");
    }
    const CK_RV result = slot_.module->C_Login(handle_, user, pin.empty() ? nullptr : input_of(pin), pin.size());
    if (result == CKR_PIN_INCORRECT || result == CKR_PIN_INVALID || result == CKR_PIN_LEN_RANGE) {
      return fail("the PIN does not open " + name_ + "; " +
                  passphrase_advice(hidden_characters(pin), "give the right one") +
                  " (a few wrong PINs can lock a token)");
    }
    return check(result == CKR_USER_ALREADY_LOGGED_IN ? CKR_OK : result, "log in to");
  }

  std::string name_;
  ParsedUri uri_;
  WipedBytes pin_;
  Modules modules_;
  Slot slot_;
  CK_SESSION_HANDLE handle_ = CK_INVALID_HANDLE;
};

Fallible<std::shared_ptr<Session>> open_session(const std::string& text, const Passphrase& given_pin) {
  BOOST_OUTCOME_TRY(ParsedUri uri, parse_uri(text));
  BOOST_OUTCOME_TRY(WipedBytes pin, read_pin(uri, given_pin));
  auto session = std::make_shared<Session>("'" + text.substr(0, text.find('?')) + "'", std::move(uri), std::move(pin));
  BOOST_OUTCOME_TRYV(session->open());
  return session;
}

// --- keys ---

class TokenSigner final : public ExternalSigner {
 public:
  TokenSigner(std::shared_ptr<Session> session, CK_OBJECT_HANDLE object, const PublicKey& key)
      : ExternalSigner(session->name(), key), session_(std::move(session)), object_(object) {}

  Fallible<bool> is_extractable() const {
    BOOST_OUTCOME_TRY(const bool is_readable, session_->has(object_, CKA_SENSITIVE, kFalse));
    if (is_readable) return true;
    return session_->has(object_, CKA_EXTRACTABLE, kTrue);
  }

 private:
  Fallible<Signature> sign_unverified(Bytes message) override { return session_->sign(object_, message); }

  std::shared_ptr<Session> session_;
  CK_OBJECT_HANDLE object_;
};

// Smart cards give the two halves one id and different labels.
Fallible<CK_OBJECT_HANDLE> find_public_half(const Session& session, CK_OBJECT_HANDLE private_key) {
  BOOST_OUTCOME_TRY(Objects found, session.find(kPublicKey, session.names()));
  if (found.size() != 1) {
    BOOST_OUTCOME_TRY(ByteVector id, session.read(private_key, CKA_ID));
    if (!id.empty()) {
      BOOST_OUTCOME_TRY(found, session.find(kPublicKey, {CK_ATTRIBUTE{CKA_ID, id.data(), id.size()}}));
    }
  }
  if (found.size() == 1) return found.front();
  return fail(session.name() + " needs exactly one public key with the same id or label; store it in the token");
}

Fallible<std::shared_ptr<TokenSigner>> find_signer(const std::shared_ptr<Session>& session) {
  BOOST_OUTCOME_TRY(const Objects keys, session->find(kPrivateKey, session->names()));
  if (keys.empty()) return fail("the token has no private key " + session->name() + "; connect the right token");
  if (keys.size() > 1) return fail("several keys match " + session->name() + "; give the URI both object= and id=");
  const Failure other_type = fail(session->name() + " is not an Ed25519 key; name another object");
  BOOST_OUTCOME_TRY(const bool is_edwards, session->has(keys.front(), CKA_KEY_TYPE, CK_KEY_TYPE{CKK_EC_EDWARDS}));
  if (!is_edwards) return other_type;
  BOOST_OUTCOME_TRY(const CK_OBJECT_HANDLE public_half, find_public_half(*session, keys.front()));
  BOOST_OUTCOME_TRY(const ByteVector stored, session->read(public_half, CKA_EC_POINT));
  // Tokens store the point either bare or as an OCTET STRING in DER.
  PublicKey key{};
  const bool is_wrapped = stored.size() == 2 + key.size() && as_text(stored).starts_with("\x04\x20");
  if (!is_wrapped && stored.size() != key.size()) return other_type;
  std::ranges::copy(Bytes(stored).last(key.size()), key.begin());
  if (!is_valid_public_key(key)) return other_type;
  return std::make_shared<TokenSigner>(session, keys.front(), key);
}

// Ed25519 signs the whole message, and small cards limit its size. No signing domain begins as this text does, so the
// signature is of no use elsewhere.
Fallible<void> test_signer(Session& session, TokenSigner& signer, std::size_t message_max) {
  const std::string text = "quorumor key test";
  if (signer.sign(as_bytes(text + std::string(message_max - text.size(), ' ')))) return success();
  BOOST_OUTCOME_TRYV(session.reopen());
  BOOST_OUTCOME_TRYV(signer.sign(as_bytes(text)));
  return fail(signer.name() + " signs short messages, but failed on one of " + std::to_string(message_max) +
              " bytes, which this key will have to sign; use another kind of token, or a key file");
}

// Some tokens limit a label to 40 bytes.
std::string role_note(std::string_view role, const PublicKey& key) {
  return "quorumor " + std::string(role) + " " + to_hex(Bytes(key).first(8));
}

}  // namespace

Fallible<SigningKey> open_token_key(const std::string& uri, const Passphrase& pin) {
  BOOST_OUTCOME_TRY(const auto session, open_session(uri, pin));
  BOOST_OUTCOME_TRY(auto signer, find_signer(session));
  return SigningKey::from_signer(std::move(signer));
}

Fallible<TokenKey> open_or_generate_token_key(const std::string& uri, const Passphrase& pin, const TokenKeyUse& use,
                                              const BeforeGenerating& before_generating) {
  BOOST_OUTCOME_TRY(const auto session, open_session(uri, pin));
  BOOST_OUTCOME_TRY(const Objects keys, session->find(kPrivateKey, session->names()));
  if (keys.empty()) {
    BOOST_OUTCOME_TRY(const Objects orphans, session->find(kPublicKey, session->names()));
    if (!orphans.empty()) return fail(session->name() + " is a public key without a private key; name another object");
    if (before_generating) {
      BOOST_OUTCOME_TRYV(before_generating());
    }
    BOOST_OUTCOME_TRYV(session->generate());
  }
  BOOST_OUTCOME_TRY(auto signer, find_signer(session));
  if (session->has_note(role_note(use.other_role, signer->public_key()))) {
    return fail(session->name() + " has the role " + std::string(use.other_role) +
                ", and no key serves as both a root key and an authority; name another object");
  }
  BOOST_OUTCOME_TRYV(test_signer(*session, *signer, use.message_max));
  session->add_note(role_note(use.role, signer->public_key()));
  BOOST_OUTCOME_TRY(const bool is_extractable, signer->is_extractable());
  return TokenKey{SigningKey::from_signer(std::move(signer)), keys.empty(), is_extractable};
}

}  // namespace quorumor

#else

namespace quorumor {

Fallible<SigningKey> open_token_key(const std::string& /*uri*/, const Passphrase& /*pin*/) {
  return fail("this quorumor was built without PKCS#11; install libp11-kit-dev and build it again");
}

Fallible<TokenKey> open_or_generate_token_key(const std::string& uri, const Passphrase& pin, const TokenKeyUse& /*use*/,
                                              const BeforeGenerating& /*before_generating*/) {
  return open_token_key(uri, pin).error();
}

}  // namespace quorumor

#endif
