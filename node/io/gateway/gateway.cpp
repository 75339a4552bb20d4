#include "node/io/gateway/gateway.h"

namespace quorumor {

Gateway::Gateway(boost::asio::io_context&, std::vector<Pool>, std::vector<ForwardRule>, Runtime::NoteSink) {}

Gateway::~Gateway() { close(); }

void Gateway::close() { state_.reset(); }

}  // namespace quorumor
