# Anti-entropy for failures: a node that missed the gossip about one gets its accusations by a sync.
quorumor_room(services/failures LINKS quorumor_membership_state)
