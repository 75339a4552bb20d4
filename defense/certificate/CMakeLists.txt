# Files that prove a verdict to strangers, and how a stranger checks them.
quorumor_room(defense/certificate LINKS quorumor_defense_quorum quorumor_defense_proof)
