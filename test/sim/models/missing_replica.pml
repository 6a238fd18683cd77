/* This is a model of a piece that is split off a range, sent to the stores that missed the split, and merged again
 * (raftstore/missing_replica.go). It checks that a term has one leader, that a leader has all committed entries, that
 * no two replicas of a store overlap, and that two stores can elect a leader if one of them has the piece.
 *
 * A leader appends one entry in its term, so a log is a set of terms, and the greater number is the newer log. Votes
 * and appends are delivered at once or lost. A snapshot may be delayed and repeated. Crashes lose no state.
 */
#define STORES 3
#define TERMS 3
#define NOBODY STORES

/* These are the states of the left range, in order. The second split gives the piece's keys to another range. */
#define WHOLE 0
#define SPLIT 1
#define MERGED 2
#define SPLIT_AGAIN 3

#define lastTerm(log) (log >= 4 -> 3 : (log >= 2 -> 2 : log))
#define ownsPiece(state) (state == WHOLE || state == MERGED)

typedef Store {
	byte left;
	bool exists, tombstone, leads, receiving;
	byte term, vote = NOBODY, log, applied, snapshot
};
Store s[STORES];
byte left = SPLIT; /* the committed state of the left range */
byte committed, elected; /* sets of terms */

inline create(j, state) {
	assert(!s[j].tombstone && !ownsPiece(s[j].left));
	s[j].exists = true; s[j].leads = false; s[j].vote = NOBODY;
	s[j].log = state; s[j].applied = state; s[j].term = lastTerm(state)
}

inline follow(j, i) {
	s[j].vote = (s[j].term < s[i].term -> NOBODY : s[j].vote);
	s[j].term = s[i].term; s[j].leads = false
}

#ifdef BREAK_ONLY_CREATE
#define isMissing(j) true
#else
#define isMissing(j) (!s[j].exists)
#endif
#ifdef BREAK_TOMBSTONES
#define wasRemoved(j) false
#else
#define wasRemoved(j) s[j].tombstone
#endif
#ifdef BREAK_OVERLAP_CHECK
#define overlaps(j) false
#else
#define overlaps(j) ownsPiece(s[j].left)
#endif
#ifdef BREAK_CANDIDATES_SUPPLY
#define supplies(i) s[i].leads
#else
#define supplies(i) s[i].exists
#endif
#define admits(j) (isMissing(j) && !wasRemoved(j) && !overlaps(j))

active [STORES] proctype store() {
	byte i = _pid;
end:
	do
	:: d_step { s[i].left == WHOLE -> s[i].left = SPLIT; create(i, 0) } /* It applies the split. */
	:: d_step { s[i].left == WHOLE -> s[i].left = SPLIT } /* A snapshot of the left range skips it. */
	:: d_step {
		s[i].left == SPLIT && left >= MERGED ->
		s[i].left = MERGED; s[i].exists = false; s[i].leads = false; s[i].tombstone = true
	}
	:: d_step { s[i].left == MERGED -> s[i].left = SPLIT_AGAIN }
	:: d_step { s[i].receiving && admits(i) -> create(i, s[i].snapshot) }
	:: d_step { s[i].exists && s[i].term < TERMS -> s[i].term++; s[i].vote = i; s[i].leads = false }
	:: d_step { s[i].leads && s[0].log == s[1].log && s[1].log == s[2].log -> left = MERGED }
	od
}

/* link carries the messages from store i to store j. */
active [STORES * (STORES - 1)] proctype link() {
	byte i = _pid % STORES, j = (_pid + _pid / STORES) % STORES;
end:
	do
	:: d_step { supplies(i) && !s[j].exists -> s[j].receiving = true; s[j].snapshot = s[i].applied }
	:: d_step {
		s[i].exists && s[j].exists && s[i].vote == i && lastTerm(s[i].log) < s[i].term && s[i].log >= s[j].log &&
		(s[j].term < s[i].term || s[j].term == s[i].term && s[j].vote == NOBODY) ->
		follow(j, i); s[j].vote = i;
		assert(!(elected & 1 << s[i].term) && (s[i].log & committed) == committed);
		elected = elected | 1 << s[i].term;
		s[i].leads = true; s[i].log = s[i].log | 1 << (s[i].term - 1)
	}
	:: d_step {
		s[i].leads && s[j].exists && s[j].term <= s[i].term ->
		assert((s[i].log & s[j].applied) == s[j].applied);
		follow(j, i); s[j].log = s[i].log; s[j].applied = s[j].applied | s[i].applied;
		committed = committed | s[i].log; s[i].applied = s[i].log
	}
	:: d_step { /* The third store may fail now, so these two must be able to form a quorum. */
		left == SPLIT && s[i].exists && !s[j].exists && s[j].left == SPLIT -> assert(supplies(i) && admits(j))
	}
	od
}
