# Private files that hold keys, for the authority and for nodes.
quorumor_room(pki/files LINKS quorumor_crypto PRIVATE_LINKS Sodium::sodium OpenSSL::Crypto)
