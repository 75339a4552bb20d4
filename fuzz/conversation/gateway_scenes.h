// Scenes in which the liar is the only gateway to a pool that exists only as keys. The scene signs that pool's records,
// so it can bring ones that no running pool would send.
#pragma once

namespace quorumor::fuzz {

class Conversation;

void play_carried_events(Conversation& c);
void play_carried_answers(Conversation& c);
void play_carried_orders(Conversation& c);

}  // namespace quorumor::fuzz
