file(GLOB sources CONFIGURE_DEPENDS *.cpp ../succession/*.cpp)
quorumor_test(services_revocation MEMO SOURCES ${sources} LINKS quorumor_test_labs)
