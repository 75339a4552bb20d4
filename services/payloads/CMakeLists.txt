# Large payloads, which members pull from each other in chunks.
quorumor_room(services/payloads LINKS quorumor_services_broadcast quorumor_membership_streams)
