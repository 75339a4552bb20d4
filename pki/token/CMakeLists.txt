# Keys in PKCS#11 tokens. p11-kit is opened at run time, so only its headers are needed; without them, a URI is refused.
quorumor_room(pki/token COLD LINKS quorumor_pki_files PRIVATE_LINKS ${CMAKE_DL_LIBS})
# pkcs11.h defines macros with common names, which must not reach other units.
set_target_properties(quorumor_pki_token PROPERTIES UNITY_BUILD OFF)
if(QUORUMOR_P11_KIT_INCLUDE_DIR)
  target_include_directories(quorumor_pki_token SYSTEM PRIVATE ${QUORUMOR_P11_KIT_INCLUDE_DIR})
endif()
