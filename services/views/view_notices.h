// The notices of agreed views. view_reports.cpp describes them for the log, the event stream and handlers.
#pragma once

#include "membership/parts/results/output.h"
#include "services/views/chain/view.h"

namespace quorumor {

// This node holds a new view, whose leader is the member `id`. The detail is a NewView, with this view and the one
// before. Event::is_unconfirmed is set until voters confirm that the view is the newest.
inline constexpr Event::Kind kViewNotice{kFirstNoticeKind + 2};
// Views have stopped, or a voter has contradicted itself; the reason says which.
inline constexpr Event::Kind kViewAlarm{kFirstNoticeKind + 3};

// nullptr for any other event.
inline const NewView* new_view_in(const Event& event) noexcept { return std::get_if<NewView>(&event.detail); }

}  // namespace quorumor
