# The content of frames once they are opened, and of streams once TLS is up. Exactly one segment, never packed, no
# segment table. Every reader checks sizes before it walks a message, and ranges before it uses a value (wire/message.h,
# wire/stream.h). Signed records are opaque bytes: content || 64 bytes of signature.
@0xd5b1c2e0a6f39847;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("quorumor::schema");

struct Rumor {
  kind @0 :UInt8;      # RumorKind
  record @1 :Data;     # content || signature; a body is content alone
  payload @2 :Data;    # events only
}

struct Message {
  newestEpoch @0 :UInt64;        # the newest epoch whose key the sender holds
  newestCommitment @1 :UInt64;   # and the first 8 bytes of its commitment
  digest @2 :UInt64;             # of what the sender knows, keyed by the pair
  sequence @3 :UInt64;           # matches an answer to its question
  beliefGeneration @4 :UInt64;   # what the sender believes of the receiver
  beliefIncarnation @5 :UInt64;
  beliefState @6 :UInt8;         # MemberState
  union {
    ping @7 :Void;
    ack @8 :Void;
    nack @9 :Void;
    relay @10 :Relay;            # pass this sealed datagram on to `peer`
    relayed @11 :Relay;          # this sealed datagram came from `peer`
    hint @12 :Hint;              # probe this member yourself
    want @13 :List(Want);        # send me these
    epochKeyRequest @14 :EpochKeyRequest;
    epochKey @15 :EpochKey;
    answer @18 :Answer;          # to the query with this sequence
    service @20 :ServiceMessage;
    largeAnswer @21 :LargeAnswer;
    pingWithNotes @22 :Data;     # notes.h
    ackWithNotes @23 :Data;
  }
  rumors @16 :List(Rumor);
  nextEvent @17 :UInt32;         # the low half of the sequence of the sender's next event; uses former padding
  eventSummary @19 :UInt8;       # in acks: a hash of the sender's live events, or 0; uses former padding
}

struct Relay {
  peer @0 :Data;     # 16 bytes
  sealed @1 :Data;
}

struct Hint {
  subject @0 :Data;  # 16 bytes
  generation @1 :UInt64;
  incarnation @2 :UInt64;
}

struct Want {
  kind @0 :UInt8;        # RumorKind
  idLow @1 :UInt64;      # the 16 bytes of an id, as two little-endian halves
  idHigh @2 :UInt64;
  coordinate @3 :UInt64; # epoch of an announcement, sequence of an event; else 0
}

# A struct of its own, because a number in the union would cost every message a word.
struct EpochKeyRequest {
  epoch @0 :UInt64;  # the sender lacks the key of this epoch
}

struct EpochKey {
  epoch @0 :UInt64;
  key @1 :Data;      # 32 bytes
}

struct Answer {
  status @0 :UInt8;    # AnswerStatus
  receipt @1 :Bool;    # from the asker: it has got the answer of this status
  payload @2 :Data;    # what a handler says
  truncated @3 :Bool;  # the payload is only the beginning of the answer
}

# A field of Answer would make every answer longer.
struct LargeAnswer {
  answer @0 :Answer;  # truncated
  manifest @1 :Data;  # of the whole answer (manifest.h)
}

struct ServiceMessage {
  kind @0 :UInt8;    # 64 to 127
  payload @1 :Data;
}

# Inside a long frame.
struct Introduction {
  reply @0 :Bool;        # an answer; it is not answered with another introduction
  credential @1 :Data;   # content || signature
  core @2 :Data;         # content || signature
}

# On streams, each after a u32 length.
struct StreamMessage {
  union {
    hello @0 :Hello;          # client first; the server's own follows once the client's is verified
    ring @1 :Ring;
    rumors @2 :List(Rumor);
    done @3 :Void;            # the other side's turn
    belief @4 :Belief;        # what the sender believes of the receiver
    tree @5 :Tree;
    over @6 :Void;            # nothing more will follow from either side
  }
}

# Where two members differ in what they know of others: digests of branches of the tree over all members' ids
# (services/sync/digest_tree.h).
struct Tree {
  branches @0 :List(Branch);
  digests @1 :List(UInt64);  # of what is below each branch, one branch after the other
  ids @2 :List(UInt64);      # of members that are listed, likewise: the first 8 bytes, as a little-endian number
  wants @3 :List(UInt64);    # tell me these members
  events @4 :List(UInt64);   # the sender's live events, by a keyed hash: do not send me these
}

struct Branch {
  prefix @0 :UInt64;   # the first digits (4 bits each, from the top) of the ids below it; the rest is 0
  digits @1 :UInt8;    # how many, 0 to 16
  below @2 :UInt8;     # 1 or 2: the digests of its 16 or 256 branches follow; 0: its members do
  members @3 :UInt16;  # how many, if `below` is 0
}

# Like the belief in a datagram: a member that can be reached only by streams learns of a suspicion in no other way.
struct Belief {
  generation @0 :UInt64;
  incarnation @1 :UInt64;
  state @2 :UInt8;       # MemberState
}

struct Hello {  # the first frame of each side, sealed: wire/first_frame.h
  versionMin @0 :UInt8;
  versionMax @1 :UInt8;
  credential @2 :Data;   # content || signature
  proof @3 :Data;        # signature over this side's role and the TLS exporter
  probe @4 :Bool;        # only a probe of the peer: hellos, and the server's belief of the client
  endorsements @5 :List(Data);  # content || signature, at most 4: a credential of a standby authority needs them
  wantsAll @6 :Bool;     # this client knows no member but itself: the server tells it every member at once
  features @7 :UInt32;   # that the sender supports (wire/features.h); uses former padding
  channels @8 :Bool;     # channel frames follow the hellos (wire/channel_frame.h); uses former padding
  visit @9 :Bool;        # the client only tests its network (wire/visit.h); uses former padding
  watch @10 :Bool;       # nothing follows the hellos (services/crashes/idle_connections.h); uses former padding
  continues @11 :Bool;   # the channels of the previous connection go on (membership/streams/channels.h); uses former padding
  calls @12 :Bool;       # with `channels`: the sender supports calls (services/calls/calls.h); uses former padding
  forCalls @13 :Bool;    # with `calls`: the client dials in order to call; uses former padding
}

struct Ring {
  floor @0 :UInt64;
  entries @1 :List(RingEntry);
  chain @2 :List(Data);  # contents of the announcements before them, as far as they are remembered
  provisional @3 :Bool;  # fewer than three members have shown the sender this chain: it is no witness for the chain
}

struct RingEntry {
  announcement @0 :Data;  # content || signature
  signer @1 :Data;        # the keymaster's credential: content || signature
  key @2 :Data;           # 32 bytes, or empty if the sender has none
}
