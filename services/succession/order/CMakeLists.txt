# The root's orders as values, without the protocol that spreads them.
quorumor_room(services/succession/order LINKS quorumor_wire quorumor_services_views_chain)
