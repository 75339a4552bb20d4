// What a client writes to the admin socket, whole and in two pieces, through the real session (Beast's parser, the
// API, JSON bodies). Whatever it was, the answer is HTTP that this project's own client understands. Then the same
// bytes as an answer, which the client must survive.
#include "node/api/fake_handler.h"

#include "cli/client/http_response.h"
#include "node/api/admin_server.h"
#include "target.h"
#include "text_mutator.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/write.hpp>

using namespace quorumor;
using Socket = boost::asio::local::stream_protocol::socket;

namespace {

std::string take_answers(boost::asio::io_context& loop, Socket& client) {
  std::string out;
  std::array<char, 4096> piece{};
  loop.restart();
  while (loop.poll() > 0) {
    boost::system::error_code none;
    while (const std::size_t n = client.read_some(boost::asio::buffer(piece), none)) out.append(piece.data(), n);
  }
  return out;
}

// What happens in the agent while the client speaks.
enum class Agent {
  calm,
  troubled,  // the node refuses every order, events come faster than a follower gets them, and then the agent ends
  full,      // this client is one too many
};

std::string ask(Bytes request, std::size_t cut, Agent agent) {
  constexpr std::size_t kEventsHeld = 2;
  boost::asio::io_context loop;
  FakeHandler handler;
  handler.refuses = agent == Agent::troubled;
  EventRing events(kEventsHeld);
  events.add(WallTime{}, some_event("reason"));
  const HttpLimits limits{.connections = agent == Agent::full ? 0U : 1U};
  HttpServer server(loop, admin_socket_options(limits), handler.with(events));
  Socket client(loop), accepted(loop);
  boost::asio::local::connect_pair(client, accepted);
  client.non_blocking(true);
  server.serve(std::move(accepted));
  std::string answers;
  boost::system::error_code gone;  // it closed after the first piece
  for (const Bytes piece : {request.first(cut), request.subspan(cut)}) {
    boost::asio::write(client, boost::asio::buffer(piece.data(), piece.size()), gone);
    answers += take_answers(loop, client);
  }
  if (agent == Agent::troubled) {
    for (std::size_t n = 0; n < request.size() % (3 * kEventsHeld); ++n) {
      events.add(WallTime{}, some_event());
      server.announce();
    }
    server.finish([] {});
    answers += take_answers(loop, client);
  }
  client.shutdown(Socket::shutdown_send, gone);
  answers += take_answers(loop, client);
  client.close(gone);  // ends a request that waits for its answer
  take_answers(loop, client);
  QUORUMOR_ASSERT(server.connections() == 0);
  return answers;
}

void check_answers(std::string_view answers) {
  fuzz::note_outcome(std::hash<std::string_view>{}(answers));
  static constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
  if (answers.substr(0, kContinue.size()) == kContinue) answers.remove_prefix(kContinue.size());
  if (answers.empty()) return;
  HttpResponseReader reader;
  QUORUMOR_ASSERT(reader.feed(answers) != HttpResponseReader::Status::bad);
  QUORUMOR_ASSERT(reader.status() >= 200 && reader.status() < 600);
}

// Changes the body, and corrects Content-Length: else hardly a longer or shorter body would reach the API.
std::size_t mutate_body(MutableBytes buffer, std::size_t size, Bytes, std::uint64_t seed) {
  static constexpr std::string_view kLength = "Content-Length: ";
  static constexpr const char* kValues[] = {"null", "true", "-1", "0", "1e999", "18446744073709551615",
                                            "\"\"", "[]",   "{}"};
  static constexpr std::string_view kCharacters = "0129.+-es=*";  // of numbers, durations and base64
  fuzz::Draw draw(seed);
  const std::string_view request = as_text(buffer.first(size));
  const std::size_t length = request.find(kLength), head = request.find("\r\n\r\n", length);
  if (head == std::string_view::npos) return 0;
  std::string body(request.substr(head + 4));
  const std::size_t what = draw.below(4), at = draw.below(body.size() + 1), colon = body.find(':', at);
  if (what == 0) fuzz::repeat_piece(body, buffer.size() - std::min(buffer.size(), head + 16), draw);
  if (what == 1) body.erase(at, 1 + draw.below(8));
  if (what == 3 && at < body.size()) body[at] = kCharacters[draw.below(kCharacters.size())];
  if (what == 2 && colon != std::string::npos) {
    body.replace(colon + 1, body.find_first_of(",}", colon) - colon - 1, kValues[draw.below(std::size(kValues))]);
  }
  const std::string out =
      std::string(request.substr(0, length + kLength.size())) + std::to_string(body.size()) + "\r\n\r\n" + body;
  return out == request ? 0 : fuzz::put_mutated(as_bytes(out), buffer);
}

}  // namespace

FUZZ_TARGET(admin, mutate_body) {
  check_answers(ask(input, input.size() / 2, Agent::calm));
  check_answers(ask(input, 0, Agent::troubled));
  const std::string refused = ask(input, 0, Agent::full);
  check_answers(refused);
  QUORUMOR_ASSERT(refused.empty() || refused.starts_with("HTTP/1.1 503") || refused.starts_with("HTTP/1.1 4"));
  HttpResponseReader reader;
  static_cast<void>(reader.feed(as_text(input.first(input.size() / 2))));
  static_cast<void>(reader.feed(as_text(input.subspan(input.size() / 2))));
}
