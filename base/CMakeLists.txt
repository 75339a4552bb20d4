quorumor_room(base LINKS Boost::headers PRIVATE_LINKS Sodium::sodium)
