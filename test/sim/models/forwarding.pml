/* This is a model of a transaction that a gateway forwards to a delegate (sql/session/forward). The link between them
 * can break at any time, and the delegate may work on for any time before it notices.
 *
 * The client pipelines a block that takes an advisory lock, changes a setting, writes and commits, or else sends one
 * write outside a block. It does not look at a response before it sends the next request. A rival wants the same lock.
 * The gateway judges from a request's text whether it may commit, and can be wrong.
 */
mtype = { LOCK, SET, WRITE, COMMIT, DONE, LOCK_CALL, COMMIT_CALL, GRANTED, STATE, ROLLED_BACK, UNKNOWN };

chan requests = [2] of { mtype };
chan responses = [3] of { mtype };
bool broken, inBlock;

/* commits counts the times that the write has been committed. told is the client's last response. */
byte commits;
mtype told;
/* expected is set while the gateway knows that its request may commit. */
bool expected;
/* setting is the gateway's copy. */
bool setting;
/* The gateway holds the lock, and has promised the delegate that it lasts until time has passed. */
bool locked, promised, timeHasPassed, rivalHasLocked;

active proctype link() {
end:
	broken = true
}

active proctype clock() {
end:
	broken -> timeHasPassed = true /* Until then, the delegate renews the promise. */
}

active proctype rival() {
end:
	atomic { promised && !locked -> rivalHasLocked = true }
}

inline commit() {
#ifdef BREAK_COMMITS_WHILE_LOCKS_LAST
	if
	:: true ->
#else
	if
	:: promised && timeHasPassed -> skip
	:: else ->
#endif
		assert(!rivalHasLocked && told != ROLLED_BACK);
		commits++;
		assert(commits == 1)
	fi
}

active proctype delegate() {
	mtype request;
	bool changed;
end:
	do
	:: requests?request ->
		if
		:: request == LOCK ->
			responses!LOCK_CALL;
end_call:	requests?GRANTED
		:: request == SET -> changed = true
		:: request == COMMIT || (request == WRITE && !inBlock) ->
#ifdef BREAK_COMMITS_ARE_ANNOUNCED
#else
			if
			:: !expected ->
				responses!COMMIT_CALL;
end_announce:			requests?GRANTED
			:: else
			fi;
#endif
			atomic { commit() }
		:: else
		fi;
#ifdef BREAK_STATE_PRECEDES_OUTPUT
		responses!DONE;
		if :: request == COMMIT && changed -> responses!STATE :: else fi
#else
		if :: request == COMMIT && changed -> responses!STATE :: else fi;
		responses!DONE
#endif
	od
}

#ifdef BREAK_OUTCOME_IS_UNKNOWN
#define mayCommit false
#else
#define mayCommit expected
#endif
#ifdef BREAK_ONLY_READS_RUN_AGAIN
#define mayRunAgain true
#else
#define mayRunAgain !expected
#endif

/* lose answers a request whose response has not arrived. */
inline lose() {
	lost = true;
	if
	:: !inBlock && mayRunAgain -> atomic { commit() }; told = DONE
	:: else ->
		if
		:: mayCommit ->
#ifdef BREAK_LOCKS_OUTLAST_PROMISE
			skip;
#else
			!promised || timeHasPassed;
#endif
			told = UNKNOWN
		:: else -> told = ROLLED_BACK
		fi;
		assert(told == UNKNOWN || commits == 0)
	fi;
	locked = false
}

inline send(request) {
	if
	:: lost ->
#ifdef BREAK_BLOCK_STAYS_FAILED
		if :: request == WRITE -> atomic { commit() } :: else fi
#else
		skip
#endif
	:: else ->
		if :: expected = (request == COMMIT || !inBlock) :: expected = false fi;
		requests!request;
		do
		:: responses?STATE -> setting = true
		:: responses?LOCK_CALL -> locked = true; promised = true; requests!GRANTED
		:: responses?COMMIT_CALL -> expected = true; requests!GRANTED
		:: responses?DONE -> told = DONE; break
		:: broken -> lose(); break
		od
	fi
}

active proctype gateway() {
	bool lost;
	if
	:: send(WRITE)
	:: inBlock = true;
		send(LOCK); send(SET); send(WRITE); send(COMMIT);
		assert(told != DONE || setting)
	fi
}
