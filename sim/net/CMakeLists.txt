quorumor_room(sim/net LINKS quorumor_crypto)
