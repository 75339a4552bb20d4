// Command lines, right and wrong, and pasted records.
#include "pki/files/carried.h"
#include "seeds.h"

#include <algorithm>
#include <utility>

namespace quorumor::fuzz {

void make_argument_seeds() {
  constexpr std::pair<const char*, const char*> kLines[] = {
      {"agent", "agent --dir n --bind [::1]:7947 --join a --join b:1 --bootstrap --beta=0.1 --defense OFF"},
      {"admit",
       "authority admit --authority a --name Web.Example. --days 030 --role r --request qreq2-00 --out - --text"},
      {"date", "authority admit --authority a --not-after 2026-12-31T18:00:00.5+01:00"},
      {"order", "authority force-leave n --generation 1_000 --authority a --out f"},
      {"rotate", "keys rotate --dir n --timeout 1h1.5s"},
      {"event", "event --dir n --ttl 7d -- App:Go --force"},
      {"send", "send N2 note --file - --timeout 5s --dir n"},
      {"state", "state watch a/ --member n2 --count 3 --dir n"},
      {"members", "members --dir n --state Alive --tag a=b --json"},
      {"events", "events --dir n --since 0 --count -1"},
      {"help", "help keys rotate"},
      {"flag", "node init --help"},
      {"completion", "completion bash"},
      {"unknown", "authority amdit --lable x"},
      {"dash", "agent -bind x"},
      {"early", "--dir n members"},
      {"twice", "status --dir a --dir b extra"},
      {"missing", "wait --members"}};
  for (const auto& [name, line] : kLines) {
    std::string words = line;
    std::replace(words.begin(), words.end(), ' ', '\n');
    save(std::string("arguments/") + name, words);
  }
  save("arguments/block", to_text_block("ORDER", as_bytes("abc")));
  save("arguments/token", to_token_line("qinv1", as_bytes("abc")));
}

}  // namespace quorumor::fuzz
