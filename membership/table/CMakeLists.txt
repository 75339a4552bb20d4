# What is known of each member, and what is asked of a defense.
quorumor_room(membership/table LINKS quorumor_wire)
