#include "insider.h"
#include "seeds.h"
#include "services/broadcast/tree_message.h"

namespace quorumor::fuzz {

void make_tree_seeds() {
  using enum TreeMessage::Kind;
  const auto save_messages = [](const std::string& name, const std::vector<TreeMessage>& messages) {
    ByteVector out;
    ByteArray<TreeMessage::kSizeMax> buffer;
    for (const TreeMessage& message : messages) {
      append_said(out, {Said::Way::datagram, 2, encode_tree_message(message, buffer)});
    }
    save("tree/" + name, out);
  };
  const auto with_ids = [](TreeMessage::Kind kind, std::initializer_list<RumorId> listed) {
    TreeMessage message{kind};
    message.ids.assign(listed);
    return message;
  };
  save_messages("repair", {{knock}, {push}, {prune}, with_ids(ids, {0, 1, 99}), with_ids(graft, {0, 1, 99}), {prune}});
  save_messages("unknown", {with_ids(TreeMessage::Kind{9}, {1})});
}

}  // namespace quorumor::fuzz
