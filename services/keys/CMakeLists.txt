# Epochs as they begin and retire, whoever announced them.
quorumor_room(services/keys LINKS quorumor_membership_detect)
