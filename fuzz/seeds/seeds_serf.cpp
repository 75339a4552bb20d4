// Seeds of the target `serf`.
#include "agent/serf/members.h"
#include "seeds.h"

namespace quorumor::fuzz {
namespace {

using namespace serf;

std::string serf_header(std::string_view command) {
  return pack_map({{"Command", pack_text(command)}, {"Seq", pack_number(7)}}).bytes;
}

std::string serf_request(std::string_view command, const PackedFields& body) {
  return serf_header(command) + pack_map(body).bytes;
}

std::string serf_handshake() { return serf_request("handshake", {{"Version", pack_number(1)}}); }

void save_admitted(const std::string& name, const std::string& bytes) {
  save_chosen("serf/" + name, 0, as_bytes(serf_handshake() + bytes));
}

void make_serf_command_seeds() {
  const Packed name = pack_text("deploy"), payload = pack_bytes("v2"), tags = pack_texts({{"role", "w.b|db"}});
  const std::pair<const char*, PackedFields> commands[] = {
      {"event", {{"Name", name}, {"Payload", payload}, {"Coalesce", pack_flag(true)}}},
      {"join", {{"Existing", pack_array({pack_text("192.0.2.1"), pack_text("n2/[2001:db8::1]:7946")})}}},
      {"members-filtered", {{"Name", pack_text("(?i)N[0-9]+")}, {"Status", pack_text("alive")}, {"Tags", tags}}},
      {"tags", {{"Tags", tags}, {"DeleteTags", pack_array({name})}}},
      {"stream", {{"Type", pack_text("member-join,user:deploy,query")}}},
      {"monitor", {{"LogLevel", pack_text("WARN")}}},
      {"stop", {{"Stop", pack_number(1ULL << 40)}}},
      {"query",
       {{"Name", name},
        {"Payload", pack_nil()},
        {"FilterNodes", pack_array({pack_text("n1")})},
        {"FilterTags", tags},
        {"RequestAck", pack_flag(true)},
        {"Timeout", pack_real(5.1e9)}}},
      {"respond", {{"ID", pack_number(300)}, {"Payload", payload}}},
      {"get-coordinate", {{"Node", pack_text("n1")}}},
      {"force-leave", {{"Node", pack_text("n1")}}},
      {"install-key", {{"Key", name}}},
      {"handshake", {{"Version", pack_number(2)}}}};
  for (const auto& [command, body] : commands) save_admitted(command, serf_request(command, body));
  for (const char* command : {"members", "stats", "leave", "list-keys", "unknown"}) {
    save_admitted(command, serf_header(command));
  }
}

}  // namespace

void make_serf_seeds() {
  make_serf_command_seeds();
  const std::pair<const char*, const char*> bodies[] = {{"too_long", "\xdb\xff\xff\xff\xff"},
                                                        {"too_many", "\xdd\xff\xff\xff\xff"},
                                                        {"too_deep", "\x91\x91\x91\x91\x91\x01"},
                                                        {"extension", "\xd4\x01\x01"},
                                                        {"number_as_key", "\x81\xd0\x80\x01"},
                                                        {"wrong_type", "\x81\xa4Name\xff"}};
  for (const auto& [name, body] : bodies) save_admitted(name, serf_header("event") + body);
  for (const std::string key : {"sesame", "barley"}) {
    const std::string auth = serf_request("auth", {{"AuthKey", pack_text(key)}});
    save_chosen("serf/key_" + key, 1, as_bytes(serf_handshake() + auth + serf_header("members")));
  }
  save_chosen("serf/no_key", 1, as_bytes(serf_handshake() + serf_header("leave")));
  save_chosen("serf/no_handshake", 0, as_bytes(serf_header("leave")));
  save_chosen("serf/config", 2, as_bytes(R"({"node_name": "Web1", "role": "web", "tags": {"dc": "east", "a b": "c"},
    "bind": ":7946", "interface": "eth0", "advertise": "192.0.2.7:5000", "start_join": ["192.0.2.1:7946", "?"],
    "rpc_addr": "0.0.0.0:7373", "rpc_auth": "x", "encrypt_key": "y", "profile": "wan", "log_level": "TRACE",
    "reconnect_timeout": "1h", "tombstone_timeout": "1s", "disable_coordinates": true, "other": 1,
    "event_handlers": ["a.sh", "user:deploy,member-join=b.sh x=1", "none=c.sh", "user="]})"));
}

}  // namespace quorumor::fuzz
