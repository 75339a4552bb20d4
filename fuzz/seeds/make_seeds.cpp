// Run it from the repository's root: scripts/fuzz --seeds.
#include "crypto/primitives/secret.h"
#include "seeds.h"

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace quorumor::fuzz {

void save(const std::string& name, Bytes bytes) {
  const std::filesystem::path path = "fuzz/corpus/" + name;
  std::filesystem::create_directories(path.parent_path());
  std::ofstream out(path, std::ios::binary);
  out << as_text(bytes);
  if (out.flush()) return;
  std::fprintf(stderr, "make_seeds: cannot write %s; run it from the repository's root\n", path.c_str());
  std::exit(1);
}

void save_chosen(const std::string& name, std::size_t decoder, Bytes bytes) {
  ByteVector out{static_cast<std::byte>('0' + decoder)};
  out.insert(out.end(), bytes.begin(), bytes.end());
  save(name, out);
}

}  // namespace quorumor::fuzz

int main() {
  quorumor::crypto_init();
  quorumor::fuzz::make_wire_seeds();
  quorumor::fuzz::make_field_seeds();
  quorumor::fuzz::make_refused_seeds();
  quorumor::fuzz::make_record_seeds();
  quorumor::fuzz::make_file_seeds();
  quorumor::fuzz::make_mistaken_seeds();
  quorumor::fuzz::make_damaged_seeds();
  quorumor::fuzz::make_certificate_seeds();
  quorumor::fuzz::make_authority_seeds();
  quorumor::fuzz::make_core_seeds();
  quorumor::fuzz::make_insider_seeds();
  quorumor::fuzz::make_payload_seeds();
  quorumor::fuzz::make_call_seeds();
  quorumor::fuzz::make_tree_seeds();
  quorumor::fuzz::make_stream_seeds();
  quorumor::fuzz::make_state_seeds();
  quorumor::fuzz::make_view_chain_seeds();
  quorumor::fuzz::make_view_seeds();
  quorumor::fuzz::make_federation_seeds();
  quorumor::fuzz::make_serf_seeds();
  quorumor::fuzz::make_path_seeds();
  quorumor::fuzz::make_argument_seeds();
  quorumor::fuzz::make_conversation_seeds();
  quorumor::fuzz::make_parser_seeds();
  return 0;
}
