// gRPC's side of `scripts/compare --only calls`: unary calls by the callback API, on one channel with mutual TLS.
//
//   grpc-calls server|client SERVER_ADDRESS KEY_FILE CERTIFICATE_FILE
//
// Both sides register the method as generated code does, but pass raw bytes, so gRPC pays for no serialization or copy.
// Retries and channelz are off, which saves time in each call. Flow control keeps its automatic window.
#include "bench/calls/load.h"

#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>
#include <grpcpp/impl/service_type.h>
#include <grpcpp/support/client_callback.h>

#include <deque>
#include <fstream>
#include <iterator>

namespace quorumor::call_load {
namespace {

using grpc::ByteBuffer;
using grpc::internal::RpcMethod;

constexpr const char* kMethod = "/Bench/Echo";
constexpr int kMessageBytesMax = 32 << 20;

std::string file_content(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

// Finishes calls on one thread, in the order of their arrival, so that gRPC's own threads never block.
class SlowHandler {
 public:
  SlowHandler() {
    std::thread([this] { run(); }).detach();
  }

  void add(grpc::ServerUnaryReactor* call) {
    const std::lock_guard lock{mutex_};
    waiting_.push_back(call);
    changed_.notify_one();
  }

 private:
  [[noreturn]] void run() {
    for (;;) {
      std::unique_lock lock{mutex_};
      changed_.wait(lock, [this] { return !waiting_.empty(); });
      grpc::ServerUnaryReactor* const call = waiting_.front();
      waiting_.pop_front();
      lock.unlock();
      work_slowly();
      call->Finish(grpc::Status::OK);
    }
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<grpc::ServerUnaryReactor*> waiting_;
};

class EchoService final : public grpc::Service {
 public:
  EchoService() {
    AddMethod(new grpc::internal::RpcServiceMethod(kMethod, RpcMethod::NORMAL_RPC, nullptr));
    MarkMethodRawCallback(0, new grpc::internal::CallbackUnaryHandler<ByteBuffer, ByteBuffer>(&answer));
  }

 private:
  static grpc::ServerUnaryReactor* answer(grpc::CallbackServerContext* context, const ByteBuffer* request,
                                          ByteBuffer* response) {
    static const grpc::Slice kAnswer(std::string(kAnswerBytes, 'x'));
    *response = ByteBuffer(&kAnswer, 1);
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    if (request->Length() == kSlowRequestBytes) {
      static SlowHandler& slow = *new SlowHandler;  // never destroyed, because its thread never ends
      slow.add(reactor);
    } else {
      reactor->Finish(grpc::Status::OK);
    }
    return reactor;
  }
};

void serve_grpc(const std::string& address, const std::string& key, const std::string& certificate) {
  grpc::SslServerCredentialsOptions tls(GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  tls.pem_root_certs = certificate;
  tls.pem_key_cert_pairs.push_back({key, certificate});
  EchoService service;
  grpc::ServerBuilder builder;
  builder.AddListeningPort(address, grpc::SslServerCredentials(tls));
  builder.SetMaxReceiveMessageSize(kMessageBytesMax);
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.RegisterService(&service);
  const auto server = builder.BuildAndStart();
  if (!server) give_up("cannot listen at " + address);
  run_server();
}

void call_grpc(const std::string& address, const std::string& key, const std::string& certificate) {
  struct OpenCall {
    grpc::ClientContext context;
    ByteBuffer request, response;
  };
  grpc::ChannelArguments arguments;
  arguments.SetSslTargetNameOverride("bench");
  for (const char* feature : {GRPC_ARG_ENABLE_RETRIES, GRPC_ARG_ENABLE_CHANNELZ, GRPC_ARG_ENABLE_HTTP_PROXY}) {
    arguments.SetInt(feature, 0);
  }
  const auto channel =
      grpc::CreateCustomChannel("ipv4:" + address, grpc::SslCredentials({certificate, key, certificate}), arguments);
  if (!channel->WaitForConnected(std::chrono::system_clock::now() + kTimeout)) give_up("cannot connect to " + address);
  const RpcMethod method(kMethod, RpcMethod::NORMAL_RPC, channel);

  run_client([&](const Request& request, std::function<void()> answered) {
    const auto call = std::make_shared<OpenCall>();
    const grpc::Slice bytes(request->data(), request->size(), grpc::Slice::STATIC_SLICE);
    call->request = ByteBuffer(&bytes, 1);
    call->context.set_deadline(std::chrono::system_clock::now() + kTimeout);
    auto done = [call, tell = std::move(answered)](const grpc::Status& status) {
      if (!status.ok() || call->response.Length() != kAnswerBytes) give_up("a call failed: " + status.error_message());
      tell();
    };
    grpc::internal::CallbackUnaryCall(channel.get(), method, &call->context, &call->request, &call->response,
                                      std::move(done));
  });
}

}  // namespace
}  // namespace quorumor::call_load

int main(int argc, char** argv) {
  using namespace quorumor::call_load;
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() != 4) give_up("usage: grpc-calls server|client SERVER_ADDRESS KEY_FILE CERTIFICATE_FILE");
  (words[0] == "server" ? serve_grpc : call_grpc)(words[1], file_content(words[2]), file_content(words[3]));
}
