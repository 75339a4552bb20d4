# Network coordinates: estimates of the round trip between any two members.
quorumor_room(services/coordinates LINKS quorumor_membership_state)
