# Whom this node dials to join the cluster, and to stay in one cluster.
quorumor_room(services/joining LINKS quorumor_membership_detect quorumor_services_sync)
