# Agreed views: one sequence of member lists.
quorumor_room(services/views LINKS quorumor_services_events quorumor_services_views_chain
  quorumor_services_views_agreement PRIVATE_LINKS quorumor_defense_quorum)
