# Disk apart from sockets: the offline commands need no more.
quorumor_room(node/io/store LINKS quorumor_node_core quorumor_pki_files PRIVATE_LINKS Sodium::sodium)
