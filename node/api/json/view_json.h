// Builds the JSON objects that describe agreed views.
#pragma once

#include "node/api/json/view_objects.h"
#include "node/core/view_calls.h"
#include "services/views/chain/ownership.h"

namespace quorumor {

api::AgreedViews agreed_views_of(const ViewStatus& status);
api::ViewEntry view_entry_of(const AgreedView& view, const ViewMember& member, const NodeId& self);
// Requires: the status has a view.
api::WholeView whole_view_of(const ViewStatus& status, const Among& among, const NodeId& self);
// `before` may be null; then no member counts as added.
api::ViewNews view_news_of(const AgreedView& view, const AgreedView* before);
// "3 members, leader n2; added n4; removed n1"
std::string view_news_text(const api::ViewNews& news);

}  // namespace quorumor
