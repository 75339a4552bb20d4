# The leader's lease.
quorumor_room(services/lease LINKS quorumor_services_views)
