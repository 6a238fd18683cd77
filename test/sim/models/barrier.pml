/* This is a model of the two ways in which a snapshot covers the acknowledged commits without asking every node for its
 * clock (txn/barrier.go, raftstore/commit_bound.go). It checks that the snapshot is not below a commit that was decided
 * before the reader began, and that has written to a range which the reader may read.
 *
 * There are two ranges and one writer, whose commit is decided on the right range. It may also have an intent on the
 * left one. A clock is either behind (0) or ahead (1), and may jump ahead at any moment. A wait for the maximum offset
 * raises a clock to the readings that it must outlast.
 */
#define NODES 3
#define LEFT 0
#define RIGHT 1
#define READER 0

byte clock[NODES], forgotten[NODES];
bool restarted[NODES];
/* holder evaluates the requests of a range once it has applied its lease, which began at start. claims is the set of
 * ranges whose lease the reader's node believes to hold. */
byte holder[2], start[2];
bool applied[2], claims[2];
/* handingOver is set while the reader's node has a split or a merge of the right range that it has not applied. */
bool handingOver;
bool asks, unreplicated, wroteLeft, intent, decided;
byte commit;
/* reading is cleared if the reader dies with its node. */
bool reading;

#define raise(n, to) clock[n] = (clock[n] < to -> to : clock[n])
#define serves(r) (applied[r] && !restarted[holder[r]])

#ifdef BREAK_TRANSFERS_REVOKE_FIRST
#define revoke(r) skip
#else
#define revoke(r) claims[r] = false
#endif
#ifdef BREAK_LEASES_START_ABOVE_COMMITS
#define startOf(r) 0
#else
#define startOf(r) clock[holder[r]]
#endif
#ifdef BREAK_RESOLUTIONS_MOVE_THE_CLOCK
#define learnCommit skip
#else
#define learnCommit raise(holder[LEFT], commit)
#endif
#ifdef BREAK_INTENTS_NEED_ALL_LEASES
#define settled true
#else
#define settled (!intent)
#endif
#ifdef BREAK_SPLITS_AND_MERGES_SUSPEND
#define holds(r) claims[r]
#else
#define holds(r) (claims[r] && !(r == RIGHT && handingOver))
#endif
#ifdef BREAK_RESTARTED_NODES_WAIT
#define answers(n) true
#else
#define answers(n) (!restarted[n])
#endif
#ifdef BREAK_ONLY_VOTERS_ARE_ASKED
#define maySpare true
#else
#define maySpare (!unreplicated)
#endif
#ifdef BREAK_ONE_NODE_IS_SPARED
#define ask(n) skip
#else
#define ask(n) d_step { answers(n) -> raise(READER, clock[n]) }
#endif

/* The reader either asks for clocks or relies on leases. The latter needs no third node, and no followers. */
inline pick(n) { if :: n = 0 :: n = 1 :: asks -> n = 2 fi }

/* A command is committed once one follower has it, whose clock the message raises. */
inline replicate(r) {
	if
	:: !asks || unreplicated
	:: asks && !unreplicated -> n = (holder[r] + 1) % NODES; raise(n, clock[holder[r]])
	:: asks && !unreplicated -> n = (holder[r] + 2) % NODES; raise(n, clock[holder[r]])
	fi
}

proctype cluster() {
	byte n, r;
end:
	do
	:: atomic { pick(n); clock[n] = 1; n = 0 }
	:: atomic { !wroteLeft && !decided && serves(LEFT) -> wroteLeft = true; intent = true;
		commit = clock[holder[LEFT]]; replicate(LEFT); n = 0 }
	:: atomic { !decided && serves(RIGHT) -> raise(holder[RIGHT], commit); commit = clock[holder[RIGHT]];
		replicate(RIGHT); decided = true; n = 0 }
	:: d_step { decided && intent && serves(LEFT) -> learnCommit; intent = false }
	:: atomic { if :: r = LEFT :: r = RIGHT fi; pick(n);
		if
		:: !asks && serves(r) -> /* a transfer */
			start[r] = startOf(r); revoke(r); holder[r] = n; applied[r] = false
		:: !asks -> /* An expired lease is taken, after its holder has stopped using it. */
			start[r] = 1; claims[r] = false; holder[r] = n; applied[r] = false
		:: !asks && serves(RIGHT) && holder[RIGHT] == READER -> /* Others apply a split or a merge first. */
			handingOver = true; start[RIGHT] = clock[READER]; holder[RIGHT] = n; applied[RIGHT] = false
		:: true -> /* a crash */
			forgotten[n] = (forgotten[n] < clock[n] -> clock[n] : forgotten[n]); clock[n] = 0; restarted[n] = true;
			if
			:: n == READER -> claims[LEFT] = false; claims[RIGHT] = false; reading = false
			:: else
			fi
		fi; n = 0; r = 0 }
	:: d_step { handingOver -> handingOver = false; claims[RIGHT] = false }
	:: atomic { if :: r = LEFT :: r = RIGHT fi;
		if
		:: !restarted[holder[r]] -> raise(holder[r], start[r]); start[r] = 0; applied[r] = true;
			claims[r] = claims[r] || holder[r] == READER
		:: else
		fi; r = 0 }
	:: atomic { pick(n); raise(n, forgotten[n]); forgotten[n] = 0; restarted[n] = false; n = 0 }
	od
}

proctype reader() {
	bool mustSee;
	if
	:: d_step { !asks -> reading = true; mustSee = decided }; end1: holds(LEFT); end2: holds(RIGHT)
	:: d_step { !asks -> reading = true; mustSee = decided && wroteLeft }; end3: holds(LEFT) && settled
	:: d_step { !asks -> reading = true; mustSee = decided }; end4: holds(RIGHT)
	:: d_step { asks -> reading = true; mustSee = decided }; end5: maySpare && answers(READER);
		end6: if :: ask(1) :: ask(2) fi
	fi;
	assert(!reading || !mustSee || clock[READER] >= commit)
}

init {
	atomic {
		if :: asks = true; unreplicated = true :: asks = true :: skip fi;
		pick(holder[LEFT]); pick(holder[RIGHT]);
		run cluster(); run reader()
	}
}
