// Constructs all machines of a node, each once, from the node's parts and the machines before it in the list. A list in
// which a machine precedes or lacks one that it needs does not compile. To add a machine, add its name in impl.h. The
// registry then calls those of these functions that the machine has, in the order of the list:
//
//     void on_timer();  std::optional<Instant> next_deadline() const;  void on_gap();  void on_ring();
//     void on_erase(const Member&);  // about to be removed; PerMember arrays clear themselves
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

namespace quorumor {

template <class Parts, class... Machines>
class Registry;

template <class Parts>
class Registry<Parts> {
 public:
  explicit Registry(Parts&) {}
  template <class M>
  static constexpr bool has = false;
  template <class Act>
  void each(const Act&) {}
  template <class Act>
  void each(const Act&) const {}
};

// The list is given last machine first; see RegistryOf below.
template <class Parts, class Last, class... Earlier>
class Registry<Parts, Last, Earlier...> : public Registry<Parts, Earlier...> {
  using Before = Registry<Parts, Earlier...>;

 public:
  explicit Registry(Parts& parts) : Before(parts), last_(make<0>(parts, *this)) {}

  template <class M>
  static constexpr bool has = std::is_base_of_v<M, Last> || Before::template has<M>;

  template <class M>
  M& get() noexcept {
    if constexpr (std::is_base_of_v<M, Last>)
      return last_;
    else
      return Before::template get<M>();
  }

  // In order of construction.
  template <class Act>
  void each(const Act& act) {
    Before::each(act);
    act(last_);
  }
  template <class Act>
  void each(const Act& act) const {
    Before::each(act);
    act(last_);
  }

 private:
  // Converts to the machine or interface that a constructor asks for, if it has been constructed.
  struct Any {
    template <class M>
    requires(Before::template has<M>) operator M&() const noexcept { return before.template get<M>(); }
    Before& before;
  };
  template <std::size_t>
  using AnyOf = const Any&;

  template <std::size_t Count>
  static Last make(Parts& parts, Before& before) {
    static_assert(Count < 12, "this machine needs another that stands behind it in the list, or is not in the list");
    return make(parts, Any{before}, std::make_index_sequence<Count>{});
  }
  template <std::size_t... I>
  static Last make(Parts& parts, const Any& any, std::index_sequence<I...>) {
    if constexpr (std::is_constructible_v<Last, Parts&, AnyOf<I>...>) {
      return Last(parts, (static_cast<void>(I), any)...);
    } else {
      return make<sizeof...(I) + 1>(parts, any.before);
    }
  }

  Last last_;
};

// Registry with its machines in order of construction.
namespace registry {
template <class Parts, class Made, class... Rest>
struct Reverse;
template <class Parts, class... Made>
struct Reverse<Parts, Registry<Parts, Made...>> {
  using Type = Registry<Parts, Made...>;
};
template <class Parts, class... Made, class Next, class... Rest>
struct Reverse<Parts, Registry<Parts, Made...>, Next, Rest...>
    : Reverse<Parts, Registry<Parts, Next, Made...>, Rest...> {};
}  // namespace registry

template <class Parts, class... Machines>
using RegistryOf = typename registry::Reverse<Parts, Registry<Parts>, Machines...>::Type;

}  // namespace quorumor
