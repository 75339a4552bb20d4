quorumor_room(sim/rounds LINKS quorumor_crypto)
