# Views, their changes and certificates as values, without the protocol that agrees on them.
quorumor_room(services/views/chain LINKS quorumor_crypto PRIVATE_LINKS quorumor_defense_quorum)
