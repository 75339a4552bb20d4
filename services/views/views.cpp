#include "services/views/views.h"

namespace quorumor {

constexpr Rate kViewsRate{10, 1s, 40};
constexpr Budget kViewsBudgets[] = {{Channel{17}, "views", budgets::always<kViewsRate>}};

constexpr ServiceDeclaration Views::kDeclaration{.name = "views",
                                                 .make = [](const ServiceHost&) -> std::unique_ptr<Service> {
                                                   return std::make_unique<Views>();
                                                 },
                                                 .budgets = kViewsBudgets};
constexpr ServiceDeclaration Votes::kDeclaration{.name = "votes",
                                                 .make = [](const ServiceHost&) -> std::unique_ptr<Service> {
                                                   return std::make_unique<Votes>();
                                                 }};

}  // namespace quorumor
