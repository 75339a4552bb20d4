#include "insider.h"
#include "seeds.h"
#include "wire/path_message.h"

#include <vector>

namespace quorumor::fuzz {
namespace {

// Each message goes in each of the target's three ways.
void save_path_messages(const std::string& name, const std::vector<path::Message>& messages) {
  ByteVector out;
  for (const Said::Way way : {Said::Way::datagram, Said::Way::raw, Said::Way::relayed}) {
    for (const path::Message& message : messages) {
      ByteArray<limits::kPlain> space;
      append_said(out, {way, 0, path::encode(message, space)});
    }
  }
  save("paths/" + name, out);
}

}  // namespace

void make_path_seeds() {
  using Route = path::Challenge::Route;
  using Type = path::Segment::Type;
  sim::World world(kInsiderSeed, sim::kChainLinksShort);
  form_insiders_cluster(world);
  const NodeId listener = world.id(kListener), third = world.id(2);
  const Endpoint address = Endpoint::v4(198, 51, 100, 7, 7947);
  const ByteVector filler(path::kPartSize, std::byte{8});
  const Bytes some = Bytes(filler).first(60);
  save_path_messages("carry",
                     {path::Carry{third, 0, some}, path::Carry{listener, 1, some}, path::Carry{third, 2, some}});
  save_path_messages("parts",
                     {path::Part{1, 1, path::kPartSize + 60, some}, path::Part{1, 0, path::kPartSize + 60, filler}});
  save_path_messages("challenges",
                     {path::Challenge{Sequence{1}}, path::Challenge{Sequence{1}, Route::relay, third, 80},
                      path::Challenge{Sequence{1}, Route::claimed}, path::Response{Sequence{1}, address}});
  save_path_messages("holds", {path::Hold{}, path::Held{true, address}, path::Held{}});
  save_path_messages("offers", {path::Offer{false, address}, path::Challenge{Sequence{1}}, path::Offer{true, {}}});
  save_path_messages("dial-back", {path::DialBack{true}, path::DialBack{false}});
  save_path_messages("tunnel",
                     {path::Segment{1, Type::data, true, 0, 0, 0, {}},
                      path::Segment{1, Type::data, true, 2, 0, 1, some},
                      path::Segment{1, Type::data, true, 1, 1, 0, some}, path::Segment{1, Type::end, true, 3, 1, 0, {}},
                      path::Segment{1, Type::reset, true, 0, 0, 0, {}}});
  save_path_messages("malformed", {path::Carry{third, 3, some}, path::Part{0, 9, 600, some}});
  ByteVector unknown;
  append_said(unknown, {Said::Way::datagram, 0, ByteVector{path::kMark, std::byte{99}}});
  save("paths/unknown", unknown);
}

}  // namespace quorumor::fuzz
