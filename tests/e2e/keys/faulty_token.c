// A PKCS#11 module for hardware_keys.py: the module at $REAL_MODULE, with the faults and limits of real devices.
// REMOVED_AT=N reports a removed device from signature N on, counted from 0. WRONG_AT=N flips a bit of that signature.
// MESSAGE_MAX=N refuses to sign more bytes. CURVE_BY_NAME refuses a curve's OID. NO_DATA stores no data objects.
#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>

#include <limits.h>
#include <stdlib.h>

static CK_FUNCTION_LIST* real;
static CK_FUNCTION_LIST own;
static long signatures;

static long number_in(const char* variable) {
  const char* text = getenv(variable);
  return text != NULL ? strtol(text, NULL, 10) : LONG_MAX;
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE* message, CK_ULONG size, CK_BYTE* out, CK_ULONG* out_size) {
  const long number = signatures++;
  if ((long)size > number_in("MESSAGE_MAX")) return CKR_DATA_LEN_RANGE;
  const CK_RV result = real->C_Sign(session, message, size, out, out_size);
  if (number == number_in("WRONG_AT")) out[0] ^= 1;
  return number >= number_in("REMOVED_AT") ? CKR_DEVICE_REMOVED : result;
}

static CK_RV generate(CK_SESSION_HANDLE session, CK_MECHANISM* mechanism, CK_ATTRIBUTE* open, CK_ULONG open_size,
                      CK_ATTRIBUTE* secret, CK_ULONG secret_size, CK_OBJECT_HANDLE* open_key,
                      CK_OBJECT_HANDLE* secret_key) {
  for (CK_ULONG i = 0; i < open_size && getenv("CURVE_BY_NAME") != NULL; ++i) {
    if (open[i].type == CKA_EC_PARAMS && *(const CK_BYTE*)open[i].pValue == 0x06) return CKR_CURVE_NOT_SUPPORTED;
  }
  return real->C_GenerateKeyPair(session, mechanism, open, open_size, secret, secret_size, open_key, secret_key);
}

static CK_RV create(CK_SESSION_HANDLE session, CK_ATTRIBUTE* attributes, CK_ULONG size, CK_OBJECT_HANDLE* object) {
  if (getenv("NO_DATA") != NULL) return CKR_FUNCTION_NOT_SUPPORTED;
  return real->C_CreateObject(session, attributes, size, object);
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST** out) {
  if (real == NULL) {
    void* library = dlopen(getenv("REAL_MODULE"), RTLD_NOW);
    const CK_C_GetFunctionList get = library != NULL ? (CK_C_GetFunctionList)dlsym(library, "C_GetFunctionList") : NULL;
    if (get == NULL || get(&real) != CKR_OK) return CKR_GENERAL_ERROR;
    own = *real;
    own.C_Sign = sign;
    own.C_GenerateKeyPair = generate;
    own.C_CreateObject = create;
  }
  *out = &own;
  return CKR_OK;
}
