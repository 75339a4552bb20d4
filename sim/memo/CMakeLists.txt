# Only programs that simulate link this: see memo.h. -u takes the wrappers in before the calls of them are seen.
quorumor_room(sim/memo NAME sim_memo LINKS quorumor_base Sodium::sodium)
foreach(function crypto_sign_verify_detached crypto_sign_detached crypto_sign_seed_keypair
                 crypto_core_ed25519_is_valid_point crypto_scalarmult_curve25519 crypto_scalarmult_curve25519_base)
  target_link_options(quorumor_sim_memo INTERFACE -Wl,--wrap=${function} -Wl,-u,__wrap_${function})
endforeach()
