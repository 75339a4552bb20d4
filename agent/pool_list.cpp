#include "agent/pool_list.h"

#include "agent/pool_settings.h"
#include "base/names.h"
#include "base/typed_text.h"
#include "pki/files/file.h"

#include <climits>

namespace quorumor {
namespace {

constexpr const char* kPoolListName = "pools";
constexpr std::string_view kPoolListHead = "quorumor pools 1\n";
constexpr std::size_t kPoolListMax = kPoolListHead.size() + kPoolsMax * (kNameMax + PATH_MAX + 2);

Fallible<std::string> stored_pool_list(const std::filesystem::path& directory) {
  BOOST_OUTCOME_TRY(const auto bytes, read_file(directory / kPoolListName, kPoolListMax, Privacy::open));
  return bytes ? std::string(as_text(*bytes)) : std::string();
}

bool leads_to(const std::filesystem::path& from, const std::filesystem::path& to) {
  const Fallible<std::string> text = stored_pool_list(from);
  for (const PoolPlace& pool : decode_pool_list(text ? text.value() : "")) {
    std::error_code ignored;
    if (std::filesystem::equivalent(from / pool.directory, to, ignored)) return true;
  }
  return false;
}

}  // namespace

std::vector<PoolPlace> decode_pool_list(std::string_view text) {
  if (!text.starts_with(kPoolListHead)) return {};
  text.remove_prefix(kPoolListHead.size());
  std::vector<PoolPlace> out;
  while (!text.empty()) {
    const std::size_t space = text.find(' '), end = text.find('\n');
    if (end == std::string_view::npos || space > end || out.size() == kPoolsMax) return {};
    out.push_back({std::string(text.substr(0, space)), text.substr(space + 1, end - space - 1)});
    if (!is_valid_name(out.back().name) || out.back().directory.empty()) return {};
    text.remove_prefix(end + 1);
  }
  return out;
}

Fallible<void> write_pool_list(const std::filesystem::path& directory, const std::vector<PoolPlace>& pools) {
  const Fallible<std::string> stored = stored_pool_list(directory);
  std::error_code error;
  if (pools.empty()) {
    if (stored && stored.value().starts_with(kPoolListHead)) std::filesystem::remove(directory / kPoolListName, error);
    return success();
  }
  std::string text(kPoolListHead);
  for (const PoolPlace& pool : pools) {
    const std::string path = std::filesystem::relative(pool.directory, directory, error).string();
    if (error) return fail(pool.directory.string() + ": " + error.message());
    if (path.find('\n') != std::string::npos) return fail("the directory of pool '" + pool.name + "' has a line break");
    text += pool.name + " " + path + "\n";
  }
  if (stored && stored.value() == text) return success();
  return write_file_atomically(directory / kPoolListName, as_bytes(text), Privacy::secret);
}

Fallible<std::vector<PoolPlace>> read_pool_list(const std::filesystem::path& directory) {
  BOOST_OUTCOME_TRY(const std::string text, stored_pool_list(directory));
  std::vector<PoolPlace> out = decode_pool_list(text);
  for (PoolPlace& pool : out) {
    std::error_code ignored;
    const bool is_own = pool.directory == ".";
    pool.directory = is_own ? directory : std::filesystem::weakly_canonical(directory / pool.directory, ignored);
  }
  std::erase_if(out, [&directory](const PoolPlace& pool) { return !leads_to(pool.directory, directory); });
  return out;
}

Fallible<std::filesystem::path> find_pool(const std::filesystem::path& directory, const std::string& name) {
  BOOST_OUTCOME_TRY(const auto pools, read_pool_list(directory));
  if (pools.empty()) {
    return fail("no agent with pools has run in " + directory.string() +
                "; leave --pool out, or give --dir the directory of any of the agent's pools");
  }
  std::vector<std::string> names;
  for (const PoolPlace& pool : pools) {
    if (pool.name == word_from(name)) return pool.directory;
    names.push_back(pool.name);
  }
  return misuse("--pool: " + no_such_pool(name, names));
}

}  // namespace quorumor
