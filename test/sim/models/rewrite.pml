/* This is a model of the repair of one key by leaders without a lease (raftstore/repair.go). It checks that an intact
 * replica always has the value of the last write that it has applied.
 *
 * Raft is reduced to its committed log. Any replica may believe that it leads, and its rewrite may be committed at any
 * later time, even twice. The writes stand for those that an earlier leaseholder has left in flight.
 */
#define STORES 3
#define ENTRIES 4
#define LOST 255

typedef Entry { bool rewrite; byte value, follows };
Entry log[ENTRIES];
byte length;

#ifdef BREAK_FOLLOWS
#define accepted(at) true
#else
#define accepted(at) (!log[at].rewrite || log[at].follows == at)
#endif
#ifdef BREAK_GAPS_ARE_NOT_READ
#define mayRead true
#else
#define mayRead (!gap)
#endif

active proctype writer() {
end:
	do
	:: d_step { length < ENTRIES -> log[length].value = length + 1; length++ }
	od
}

active [STORES] proctype replica() {
	bool gap;
	byte applied, value, expected;
	Entry proposal;
end:
	do
	:: d_step { gap = true; value = LOST }
	:: d_step { mayRead -> proposal.rewrite = true; proposal.value = value; proposal.follows = applied }
	:: d_step {
		proposal.rewrite && length < ENTRIES ->
		log[length].rewrite = true; log[length].value = proposal.value; log[length].follows = proposal.follows;
		length++
	}
	:: d_step {
		applied < length ->
		expected = (log[applied].rewrite -> expected : log[applied].value);
		if
		:: accepted(applied) -> value = log[applied].value; gap = gap && !log[applied].rewrite
		:: else
		fi;
		applied++;
		assert(gap || value == expected)
	}
	od
}
