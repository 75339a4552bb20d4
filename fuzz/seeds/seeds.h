// Makes the committed corpus: for each target some of everything that is valid, and a few things that are nearly so.
// After a layout has changed, `scripts/fuzz --seeds` writes these seeds again.
#pragma once

#include "base/bytes.h"
#include "base/rng.h"
#include "base/time.h"

#include <string>

namespace quorumor::fuzz {

inline constexpr WallTime kThen = wall_from_seconds(1'700'000'000);  // when the seeds were signed

// Writes fuzz/corpus/NAME, under the repository's root.
void save(const std::string& name, Bytes bytes);
inline void save(const std::string& name, std::string_view text) { save(name, as_bytes(text)); }
// The same behind the character that chooses a decoder (input.h): '0' for the first.
void save_chosen(const std::string& name, std::size_t decoder, Bytes bytes);

void make_wire_seeds();               // envelope, message, stream, records, models, decode
void make_field_seeds();              // message, stream, introduction, files
void make_record_seeds();             // records: the same of signed contents
void make_damaged_seeds();            // files: whole, and wrong in one value
void make_operators_seeds(Rng& rng);  // part of the former
void make_file_seeds();               // files, texts, admin, decode
void make_mistaken_seeds();           // texts: values that do not fit each other
void make_authority_seeds();          // files: whole, and wrong in one value
void make_certificate_seeds();        // files: whole, wrong in one value, and lying
void make_core_seeds();               // core
void make_insider_seeds();            // insider: datagrams
void make_stream_seeds();             // insider: whole syncs, and what a session refuses
void make_call_seeds();               // calls
void make_payload_seeds();            // payloads, and a large answer for message
void make_tree_seeds();
void make_state_seeds();
void make_view_chain_seeds();
void make_view_seeds();
void make_federation_seeds();
void make_serf_seeds();
void make_conversation_seeds();
void make_parser_seeds();
void make_path_seeds();      // paths
void make_argument_seeds();  // arguments
void make_refused_seeds();   // message, stream: whole, and wrong in one value

}  // namespace quorumor::fuzz
