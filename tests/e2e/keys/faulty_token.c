// A PKCS#11 module for hardware_keys.py: the module at $REAL_MODULE, with one faulty signature.
// REMOVED_AT=N reports a removed device at signature N, counted from 0. WRONG_AT=N flips a bit of that signature.
#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>

#include <stdlib.h>

static CK_FUNCTION_LIST* real;
static CK_FUNCTION_LIST own;
static long signatures;

static int is_at(const char* variable, long number) {
  const char* text = getenv(variable);
  return text != NULL && strtol(text, NULL, 10) == number;
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE* message, CK_ULONG size, CK_BYTE* out, CK_ULONG* out_size) {
  const long number = signatures++;
  const CK_RV result = real->C_Sign(session, message, size, out, out_size);
  if (is_at("WRONG_AT", number)) out[0] ^= 1;
  return is_at("REMOVED_AT", number) ? CKR_DEVICE_REMOVED : result;
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST** out) {
  if (real == NULL) {
    void* library = dlopen(getenv("REAL_MODULE"), RTLD_NOW);
    const CK_C_GetFunctionList get = library != NULL ? (CK_C_GetFunctionList)dlsym(library, "C_GetFunctionList") : NULL;
    if (get == NULL || get(&real) != CKR_OK) return CKR_GENERAL_ERROR;
    own = *real;
    own.C_Sign = sign;
  }
  *out = &own;
  return CKR_OK;
}
