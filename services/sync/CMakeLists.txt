# Streams between members that have authenticated each other.
quorumor_room(services/sync LINKS quorumor_membership_intake quorumor_services_events quorumor_services_keys)
