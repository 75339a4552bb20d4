# What applications tell each other.
quorumor_room(services/events LINKS quorumor_membership_state quorumor_defense_quorum)
