// The files of the dashboard's page. The build embeds them into the program (embed.cmake).
#pragma once

#include <span>
#include <string_view>

namespace quorumor::dashboard {

struct Asset {
  std::string_view path{};  // "/index.html"
  std::string_view type{};  // for Content-Type
  std::string_view content{};
};

std::span<const Asset> assets() noexcept;

}  // namespace quorumor::dashboard
