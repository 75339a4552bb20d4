quorumor_room(base LINKS Boost::headers)
