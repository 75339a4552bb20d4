quorumor_test(crypto
  SOURCES aead_test.cpp announcement_test.cpp authorities_test.cpp authority_test.cpp cluster_test.cpp
    counter_test.cpp credential_test.cpp draw_chain_test.cpp drbg_test.cpp epoch_test.cpp exchange_test.cpp hash_test.cpp
    keyring_chain_test.cpp keyring_codec_test.cpp keyring_places_test.cpp keyring_test.cpp passphrase_test.cpp
    request_test.cpp secret_memory_test.cpp secret_test.cpp session_test.cpp sign_test.cpp version_1_test.cpp
  LINKS quorumor_crypto Sodium::sodium)

# The golden vectors are what their generator writes today.
find_package(Python3 COMPONENTS Interpreter QUIET)
if(Python3_Interpreter_FOUND)
  add_test(NAME crypto_vectors
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/tests/vectors/generate_crypto.py --check)
endif()
