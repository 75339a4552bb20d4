# Who may say that a member is dead, and how many must agree.
quorumor_room(defense/quorum LINKS quorumor_membership_table)
