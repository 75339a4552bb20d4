# Streams between members that have authenticated each other.
quorumor_room(services/sync LINKS quorumor_membership_intake)
