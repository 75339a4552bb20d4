# One Tendermint decision, without signatures, wire formats or timers of its own.
quorumor_room(services/views/agreement LINKS quorumor_crypto)
