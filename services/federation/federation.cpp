#include "services/federation/federation.h"

namespace quorumor {

constexpr Rate kFederationRate{10, 1s, 40};
constexpr Budget kFederationBudgets[] = {{Channel{18}, "forwarded", budgets::always<kFederationRate>}};

constexpr ServiceDeclaration Federation::kDeclaration{.name = "federation",
                                                      .make = [](const ServiceHost&) -> std::unique_ptr<Service> {
                                                        return std::make_unique<Federation>();
                                                      },
                                                      .budgets = kFederationBudgets};

}  // namespace quorumor
