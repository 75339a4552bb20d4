# What the machines of a node share: its parts by name, its settings, its outputs.
quorumor_room(membership/parts LINKS quorumor_membership_table)
