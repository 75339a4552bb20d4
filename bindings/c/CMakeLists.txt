# The code behind quorumor/quorumor.h. cmake/CLibrary.cmake links it into libquorumor-c.so.
quorumor_room(bindings/c COLD LINKS quorumor_node_embed)
