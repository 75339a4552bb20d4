#include "services/coordinates/coordinates.h"

namespace quorumor {

constexpr ServiceDeclaration Coordinates::kDeclaration{.name = "coordinates",
                                                       .make = [](const ServiceHost&) -> std::unique_ptr<Service> {
                                                         return std::make_unique<Coordinates>();
                                                       },
                                                       .settings = {&kEnabled, 1}};

}  // namespace quorumor
