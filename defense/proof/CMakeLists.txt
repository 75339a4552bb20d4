# What convicts a member by its own signatures.
quorumor_room(defense/proof LINKS quorumor_membership_table)
