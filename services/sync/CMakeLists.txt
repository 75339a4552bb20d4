# Joins, syncs and probes on authenticated connections.
quorumor_room(services/sync LINKS quorumor_membership_streams quorumor_services_events quorumor_services_keys)
