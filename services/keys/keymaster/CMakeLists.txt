# This node's own epochs.
quorumor_room(services/keys/keymaster LINKS quorumor_membership_detect quorumor_services_keys)
