// The words that stand for enumerators in a scenario file, in the order of their enums.
#pragma once

#include <array>
#include <string_view>

namespace quorumor::sim {

inline constexpr std::array<std::string_view, 4> kProtocols = {"quorumor", "swim+lifeguard", "swim", "heartbeat"};
inline constexpr std::array<std::string_view, 3> kStarts = {"formed", "together", "staggered"};
inline constexpr std::array<std::string_view, 4> kEndings = {"container", "process", "machine", "any"};
inline constexpr std::array<std::string_view, 3> kPresets = {"lan", "wan", "local"};
inline constexpr std::array<std::string_view, 2> kSuites = {"chacha20-poly1305", "aes-256-gcm"};
inline constexpr std::array<std::string_view, 3> kShapes = {"uniform", "exponential", "lognormal"};
inline constexpr std::array<std::string_view, 48> kActions = {"crash",
                                                              "restart",
                                                              "leave",
                                                              "pause",
                                                              "block",
                                                              "join",
                                                              "churn",
                                                              "cut",
                                                              "flip-flop",
                                                              "degrade",
                                                              "mend",
                                                              "skew",
                                                              "event",
                                                              "rotate",
                                                              "retire",
                                                              "revoke",
                                                              "renew",
                                                              "fall",
                                                              "disk",
                                                              "roam",
                                                              "renumber",
                                                              "close",
                                                              "reach",
                                                              "message",
                                                              "state",
                                                              "order-views",
                                                              "starve",
                                                              "roll",
                                                              "replace",
                                                              "grow",
                                                              "shrink",
                                                              "stop",
                                                              "start",
                                                              "lose",
                                                              "invite",
                                                              "reinstall",
                                                              "close-invitations",
                                                              "renew-all",
                                                              "enable",
                                                              "backup",
                                                              "restore",
                                                              "name-root",
                                                              "promote",
                                                              "evict",
                                                              "propose",
                                                              "succeed",
                                                              "force-order",
                                                              "leak"};
inline constexpr std::array<std::string_view, 2> kFeatures = {"views", "post-quantum"};
inline constexpr std::array<std::string_view, 6> kNats = {"one-to-one", "address-filtered", "port-filtered",
                                                          "symmetric",  "firewall",         "mixed"};
inline constexpr std::array<std::string_view, 6> kNatPlaces = {"one-to-one", "address-filtered", "port-filtered",
                                                               "symmetric",  "firewall",         "none"};
inline constexpr std::array<std::string_view, 4> kDuring = {"call", "write", "urgent-write", "vote"};
inline constexpr std::array<std::string_view, 3> kWhere = {"before", "torn", "after"};
inline constexpr std::array<std::string_view, 3> kDiskFaults = {"none", "fail", "lose"};
inline constexpr std::array<std::string_view, 3> kAdvertised = {"own", "router", "wrong"};
inline constexpr std::array<std::string_view, 5> kWorkloadKinds = {"event", "message", "query", "state", "tags"};

}  // namespace quorumor::sim
