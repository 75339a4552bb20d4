/* The agreement on one view: can two honest voters decide different values, or a value without evidence?
 *
 * The rules are those of services/views/agreement/agreement.h. The liars are counted in every quorum, for every value
 * in every round, and any value may be proposed in any round. A voter acts on any subset of the votes that were sent,
 * and may time out at any moment. That covers equivocation, twins, loss, delay and partitions.
 *
 * A voter's variables are what it has on disk. A restart therefore changes nothing, and a vote that was written but
 * not sent is a vote that nobody has received.
 *
 * Checked: agreement, at most one value ever has a quorum of precommits; evidence, that value is not UNFOUNDED.
 */
#ifndef VOTERS
#define VOTERS 4
#endif
#ifndef LIARS
#define LIARS 1
#endif
#ifndef ROUNDS
#define ROUNDS 3
#endif
#define HONEST (VOTERS - LIARS)
#ifdef FAULT_QUORUM
#define QUORUM ((VOTERS + LIARS) / 2)
#else
#define QUORUM ((VOTERS + LIARS) / 2 + 1)
#endif

#define NIL 0
#define UNFOUNDED 3 /* a removal for which no honest voter has evidence; the values 1 and 2 are good */
#define at(r, v) (((r) - 1) * 3 + (v) - 1) /* rounds count from 1, so that 0 means "none" */

byte prevotes[9], precommits[9]; /* by round and value; at most three rounds */
byte decided;

#ifdef FAULT_UNWRITTEN
/* The vote leaves, and the voter may crash before the write. It can then vote again, so votes are sets of voters. */
#define written(change) if :: change :: skip fi
#define add_own(votes) votes = votes | 1 << _pid
#define is_quorum(votes) (((votes) & 1) + ((votes) >> 1 & 1) + ((votes) >> 2 & 1) + LIARS >= QUORUM)
#else
#define written(change) change
#define add_own(votes) votes = (is_quorum(votes) -> votes : votes + 1)
#define is_quorum(votes) ((votes) + LIARS >= QUORUM)
#endif

#ifdef FAULT_EVIDENCE
#define is_good(v) true
#else
#define is_good(v) ((v) != UNFOUNDED)
#endif

/* The latest earlier round whose quorum of prevotes a proposal of v can carry. No earlier one allows more. */
#define backs(r, v) ((r) < round && is_quorum(prevotes[at(r, v)]))
#define carried(v) (backs(2, v) -> 2 : (backs(1, v) -> 1 : 0))

#if defined(FAULT_LOCK)
#define lock_allows(v) true
#elif defined(FAULT_RELEASE)
#define lock_allows(v) (locked == NIL || locked == (v) || carried(v) > 0)
#else
#define lock_allows(v) (locked == NIL || locked == (v) || carried(v) >= locked_round)
#endif
#define accepts(v) (valid == (v) || (valid_round < round && lock_allows(v) && (carried(v) > 0 || is_good(v))))

#define learn(r, v) \
  d_step { (r) > valid_round && (r) <= round && is_quorum(prevotes[at(r, v)]) -> valid = v; valid_round = r }
#define prevote(v) atomic { step == PROPOSE && accepts(v) -> add_own(prevotes[at(round, v)]); written(step = PREVOTED) }

#define PROPOSE 0
#define PREVOTED 1
#define PRECOMMITTED 2

active [HONEST] proctype voter() {
  byte round = 1, step, locked, locked_round, valid, valid_round;
end:
  do
  :: d_step { round < ROUNDS -> round++; step = PROPOSE } /* also stands for a precommit for nil */
  :: learn(1, 1) :: learn(1, 2) :: learn(1, UNFOUNDED)
  :: learn(2, 1) :: learn(2, 2) :: learn(2, UNFOUNDED)
  :: learn(3, 1) :: learn(3, 2) :: learn(3, UNFOUNDED)
  :: prevote(1) :: prevote(2) :: prevote(UNFOUNDED)
  /* A voter that is still in PROPOSE has prevoted nil, which counts for no value. */
  :: atomic { step != PRECOMMITTED && valid_round == round ->
       add_own(precommits[at(round, valid)]);
       if
       :: is_quorum(precommits[at(round, valid)]) ->
          assert(decided == NIL || decided == valid); /* agreement */
          assert(valid != UNFOUNDED);                 /* evidence */
#ifdef SHOW_DECISION
          assert(round < ROUNDS || decided == NIL); /* shows that decisions in several rounds are reachable */
#endif
          decided = valid
       :: else
       fi;
       written(d_step { step = PRECOMMITTED; locked = valid; locked_round = round })
     }
  od
}
