#include "wire/messages/record_samples.h"

#include "agent/config_text.h"
#include "crypto/identity/authority.h"
#include "crypto/identity/request.h"
#include "membership/state/renewal_file.h"
#include "membership/table/member_log.h"
#include "node/io/dns/srv_reply.h"
#include "node/io/store/generation_file.h"
#include "pki/authority_record.h"
#include "pki/files/seed_file.h"
#include "pki/ledger.h"
#include "seeds.h"
#include "services/keys/keymaster/commands.h"
#include "sim/adversary/adversary.h"
#include "sim/scenario/keys.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "sim/world/trace.h"

#include <fstream>
#include <iterator>

namespace quorumor::fuzz {
namespace {

// The key of RFC 8410, section 10.3.
constexpr std::string_view kPem =
    "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC\n"
    "-----END PRIVATE KEY-----\n";

// A file that the targets `files` and `decode` both read.
void save_file(const std::string& name, std::size_t decoder, Bytes bytes) {
  save_chosen("files/" + name, decoder, bytes);
  save("decode/" + name, bytes);
}

Bundle make_bundle(const SigningKey& authority, Rng& rng) {
  Bundle out{authority.public_key(), "prod/dc1", {}};
  out.credential = issue_credential(authority, out.cluster(), test::random_credential(rng));
  return out;
}

// What a cluster of three writes that has rotated, and evicted a member.
void make_files_of_a_cluster() {
  sim::World world(7);
  ClusterParameters parameters;
  parameters.min_interval_s = parameters.interval_floor_s = 1;
  world.set_parameters(parameters);
  sim::start_formed(world, 3, Config::local());
  world.run_for(2s);
  world.act(0, [&](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
  world.run_for(1s);
  QUORUMOR_ASSERT(!sim::revoke(world, 2, 0, "stolen"));
  world.run_for(2s);
  const sim::Disk& disk = world.disk(0);
  save_file("ring", 0, disk.file(Persist::What::ring));
  save_file("verdicts", 2, disk.file(Persist::What::verdicts));
  const ByteVector snapshot = encode_snapshot(world.cluster(), world.peek(0).snapshot());
  save_chosen("files/snapshot", 1, snapshot);
  save("decode/bare_snapshot", snapshot);
  save("decode/snapshot", encode_members(world.cluster(), world.peek(0).snapshot()));
}

void make_files_of_operators(Rng& rng) {
  const SigningKey authority = SigningKey::generate(rng);
  const Bundle bundle = make_bundle(authority, rng);
  save_file("generation", 3, encode_generation(Generation{std::uint64_t{1'700'000'000'000} << 16 | 5}));
  save_file("identity", 4, encode_seed({"QIDEN1", "quorumor identity"}, authority).view());
  save_file("bundle", 5, encode_bundle(bundle));
  save_chosen("files/credential_to_be_signed", 5, bundle.credential.content);
  save_file("token", 6, as_bytes(make_request_token(authority)));
  const Revocation revocation = test::random_revocation(rng);
  save_file("order", 7, encode_record(sign_record(authority, "prod/dc1", revocation)));
  save_chosen("files/revocation_to_be_signed", 7, encode_revocation(revocation));
  Ledger ledger(ClusterId{});
  ledger.put(bundle.credential.credential);
  ledger.put(Revocation{NodeId{}, Serial{3}, wall_from_seconds(1'700'000'000), "stolen"});
  save_chosen("files/ledger", 8, as_bytes(ledger.serialize()));
  save_chosen("files/pem", 9, as_bytes(kPem));
  const ByteVector credential = join_record(bundle.credential.content, bundle.credential.signature);
  save_chosen("files/renewal", 10, encode_renewal(credential, {}));
  save("decode/credential", credential);
}

std::string make_trace() {
  std::string out;
  sim::World world(7);
  sim::TraceWriter writer([&](std::string_view text) { out += text; },
                          {7,
                           "[[action]]\ndo = \"crash\"\n",
                           {"seed=7", "cluster.nodes=3", "check.safety=true", "action.1.who=\"n1\"", "expect.a.b=1",
                            "="}});
  world.set_listener([&](const sim::Recorded& r) { writer.event(r); });
  sim::start_formed(world, 3, Config::local());
  world.crash(2);
  writer.action(world.now(), "crash", 2);
  world.run_for(3s);
  writer.checkpoint(world);
  writer.end(world);
  return out;
}

constexpr std::string_view kConfiguration = R"(preset = "wan"
dir = "/var/lib/quorumor"
bind = ["0.0.0.0:7947", "[::]:7947"]
advertise = "192.0.2.7:7947"
join = ["seed.example:7947"]
log = "json"
probe_interval = "6s"
[bootstrap]
beta = 0.1
epsilon = 1e-6
suite = "aes-256-gcm"
[tags]
role = "web"
[[handler]]
on = ["member-failed", "user:deploy"]
command = ["/bin/true", "now"]
timeout = "5s"
[[handler]]
on = "*"
shell = "exit"
)";
constexpr std::string_view kGatewayConfiguration = R"(dir = "a"
[[pool]]
name = "lan"
[[pool]]
name = "wan"
dir = "b"
bind = "0.0.0.0:7948"
tags.role = "gateway"
[[forward]]
from = "lan"
to = "wan"
events = ["deploy", "ops.*"]
[[accept]]
name = "dc2"
label = "prod/dc2"
authority = "3fa9c04d2e11b7a85d60e3c7f19b2a4e8d07c5b1639fe2a0d4c8b7e15a92f630"
liars = 2
)";

ByteVector read_from_repository(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  QUORUMOR_ASSERT(!text.empty());  // run it from the repository's root
  return to_vector(as_bytes(text));
}

void make_texts() {
  save_chosen("texts/configuration", 0, as_bytes(kConfiguration));
  save_chosen("texts/configuration_cut", 0, as_bytes(kConfiguration).first(12));
  save_chosen("texts/configuration_of_gateway", 0, as_bytes(kGatewayConfiguration));
  save_chosen("texts/pool_list", 7, as_bytes(std::string_view("quorumor pools 1\nlan .\nwan ../wan\n")));
  save_chosen("texts/configuration_empty", 0, {});
  save_chosen("texts/scenario_empty", 1, {});
  std::string handlers;
  for (std::size_t i = 0; i <= Handler::kMost; ++i) handlers += "[[handler]]\n";
  save_chosen("texts/configuration_of_many_handlers", 0, as_bytes(handlers));
  for (const std::string name : {"rotation", "two-sites", "attacks/false-accuser"}) {
    save_chosen("texts/scenario_" + name.substr(name.find('/') + 1), 1,
                read_from_repository("sim/scenarios/" + name + ".toml"));
  }
  save_chosen("texts/trace", 2, as_bytes(make_trace()));
  save_chosen("texts/trace_of_nothing", 2, as_bytes(kConfiguration));
  for (const std::string passphrase : {"Tr0ub4dor&3", "horse-battery-staple-abc123", "x7#Kq!2vLp9@Zr4&Tn8%"}) {
    save_chosen("texts/passphrase_" + passphrase.substr(0, 2), 4, as_bytes(passphrase));
  }
  int n = 0;
  for (const char* address : {"192.0.2.1:7947", "[2001:db8::1]:7947", "seed.example:1", "localhost", "[::1%eth0]:2",
                              "_q._udp.test", "_q._tcp.test:1"}) {
    save_chosen("texts/address_" + std::to_string(n++), 3, as_bytes(std::string_view(address)));
  }
  n = 0;
  for (const char* tags : {"delete port\nset empty \nset role web 2\n", "set role web", "set\n", "set role\n",
                           "set r/le web\n", "set role a\tb\n", "unset role\n"}) {
    save_chosen("texts/tags_" + std::to_string(n++), 6, as_bytes(std::string_view(tags)));
  }
  n = 0;
  for (const char* matrix :
       {"0\t1.5\n-1\t0\n", "title\r\n;a;b\r\na;0;\"1,5\"\r\nb;NA;0 # c\r\n", "0,1\n", "0 1\n2 3\n"}) {
    save_chosen("texts/matrix_" + std::to_string(n++), 8, as_bytes(std::string_view(matrix)));
  }
}

// More records than count, with falling priorities; the last has port 0. Their names point into the question's.
void make_srv_replies() {
  using namespace std::string_literals;
  constexpr char kRecords = kServiceHostsMax + 2;
  std::string reply = "\0\1\x81\x80\0\1\0"s + kRecords + "\0\0\0\0\2_q\4_udp\4test\0\0\x21\0\1"s;
  for (char i = kRecords - 1; i >= 0; --i) {
    reply += "\xc0\x0c\0\x21\0\1\0\0\0\x09\0\x0a\0"s + i + "\0\0\0"s + i + "\1n\xc0\x14";
  }
  QUORUMOR_ASSERT(hosts_in_srv_reply(as_bytes(reply)).size() == kServiceHostsMax);
  save_chosen("texts/srv_reply", 5, as_bytes(reply));
  save_chosen("texts/srv_reply_cut", 5, as_bytes(reply).first(80));
}

// A request for each route of the admin API.
constexpr std::pair<const char*, const char*> kPosts[] = {
    {"join", R"({"endpoints":["h:1"]})"},
    {"leave", ""},
    {"keys/rotate", R"({"suite":"aes-256-gcm","beta":"0.1","epsilon":"1e-6","defense":true,"path_attacker":false,)"
                    R"("epoch_interval_min":"30s"})"},
    {"keys/retire", R"({"through":"1"})"},
    {"keys/adopt", R"({"chain":"0123456789abcdef"})"},
    {"revoke", R"({"record":"ab","endorsements":["cd"]})"},
    {"force-leave", R"({"record":"ab"})"},
    {"renew", ""},
    {"forget?name=n5", ""},
    {"sync?name=n5", "{}"},
    {"event/raw?name=e&ttl_ms=5&quorum=true", "bytes"},
    {"send?member=n2&name=m&timeout_ms=5", "bytes"},
    {"state/set?key=a%2Fb+c", "bytes"},
    {"state/change", R"({"set":{"a":"AAE="},"delete":["b"],"value_encoding":"base64"})"},
    {"tags", R"({"set":{"role":"web"},"delete":["port"]})"},
    {"query", R"({"name":"load","payload":"x","timeout_ms":5,"nodes":["n1"],"tags":{"role":["web"]},"acks":true})"},
    {"event", R"({"name":"deploy","payload":"AAE=","payload_encoding":"base64","ttl_ms":5,"quorum":true})"}};
constexpr const char* kGets[] = {"members",
                                 "status",
                                 "events?since=0",
                                 "log?since=0",
                                 "history",
                                 "metrics",
                                 "peers",
                                 "syncs",
                                 "why?name=n1",
                                 "audit?name=n1",
                                 "keys",
                                 "payloads",
                                 "state?member=n1&prefix=a&watch=true",
                                 "state/get?member=n1&key=a",
                                 "payload?root=0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"};

void make_requests() {
  for (const auto& [path, body] : kPosts) {
    std::string name = std::string(path).substr(0, std::string(path).find('?'));
    std::replace(name.begin(), name.end(), '/', '_');
    save("admin/post_" + name, "POST /v1/" + std::string(path) + " HTTP/1.1\r\nContent-Length: " +
                                   std::to_string(std::string_view(body).size()) + "\r\n\r\n" + body);
  }
  for (const char* path : kGets) {
    std::string word = std::string(path).substr(0, std::string(path).find('?'));
    std::replace(word.begin(), word.end(), '/', '_');
    save("admin/get_" + word, "GET /v1/" + std::string(path) + " HTTP/1.1\r\nHost: x\r\n\r\n");
  }
  // Deeper than the parser may follow: one call a level would use up the stack.
  const std::string deep(30'000, '[');
  save("admin/deep", "POST /v1/join HTTP/1.1\r\nContent-Length: " + std::to_string(deep.size()) + "\r\n\r\n" + deep);
  save("admin/chunked",
       std::string("POST /v1/leave HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n"
                   "0\r\n\r\nGET /v1/status HTTP/1.1\r\nConnection: close\r\n\r\n"));
  save("admin/answer", std::string("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n"));
}

// As libFuzzer reads words: in quotes, with \xAB for what is not printable.
std::string dictionary_line(std::string_view word) {
  std::string out = "\"";
  for (const char c : word) {
    const bool is_plain = c >= 0x20 && c < 0x7f && c != '"' && c != '\\';
    out += is_plain ? std::string(1, c) : "\\x" + to_hex(as_bytes({&c, 1}));
  }
  return out + "\"\n";
}

// The words of a target's inputs, one a line.
void save_dictionary(const std::string& target, const std::vector<std::string>& words) {
  std::string out;
  for (const std::string& word : words) {
    if (!word.empty()) out += dictionary_line(word);
  }
  save("../" + target + ".dict", out);
}

void make_dictionaries() {
  std::vector<std::string> texts{"true", "false", "\"\"", "\"5s\"", "\"10ms\"", "\"25%\"", "\"n1..n3\"", "[[", "]]\n"};
  for (const Setting& setting : all_settings()) texts.push_back(std::string(setting.key()) + " = ");
  for (const sim::ScenarioKey& key : sim::scenario_keys()) texts.push_back(std::string(key.name) + " = ");
  for (const std::string& table : sim::scenario_tables()) texts.push_back("[" + table + "]\n");
  for (const sim::Behaviour& behaviour : sim::behaviours()) texts.emplace_back(behaviour.name);
  for (int what = 0; what <= static_cast<int>(sim::Action::What::disk); ++what) {
    texts.emplace_back(to_string(static_cast<sim::Action::What>(what)));
  }
  std::sort(texts.begin(), texts.end());
  texts.erase(std::unique(texts.begin(), texts.end()), texts.end());
  save_dictionary("texts", texts);
  std::vector<std::string> admin{"GET ",
                                 "POST ",
                                 "/v1/",
                                 " HTTP/1.1\r\n",
                                 "\r\n\r\n",
                                 "Content-Length: ",
                                 "Connection: close",
                                 "Transfer-Encoding: chunked",
                                 "Expect: 100-continue",
                                 "0\r\n\r\n",
                                 "\":",
                                 "null",
                                 "1e999"};
  for (const auto& post : kPosts) admin.push_back(std::string("/v1/") + post.first);
  for (const char* path : kGets) admin.push_back(std::string("/v1/") + path);
  save_dictionary("admin", admin);
  const std::vector<std::string> magics{"QBNDL1", "QBNDL2", "QRECD1", "QRECD2", "QRING6", "QSNAP4", "QMEMS1", "QMEMS+",
                                        "QVERD1", "QGENR1", "QCERT1", "QIDEN1", "QIDNS1", "QRNGS1", "QSEAL1", "qreq2-"};
  save_dictionary("files", magics);
  save_dictionary("decode", magics);
}

}  // namespace

void make_file_seeds() {
  auto rng = test::test_rng("seeds of files");
  make_files_of_a_cluster();
  make_files_of_operators(rng);
  make_texts();
  make_srv_replies();
  make_requests();
  make_dictionaries();
}

}  // namespace quorumor::fuzz
