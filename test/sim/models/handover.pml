/* This is a model of a weak table lock that a gateway has taken for Parse, and hands over to its delegate
 * (sql/forwarder.go). A schema change fences the table at any time, and waits for the holders. After its statement, the
 * transaction itself wants the table exclusively.
 */
mtype = { BEGIN, LOCKED, REFUSED };

chan requests = [1] of { mtype };
chan responses = [1] of { mtype };
bool gatewayHolds = true, delegateHolds, fenced, changed, done;

active proctype schemaChange() {
	fenced = true;
	atomic { !gatewayHolds && !delegateHolds -> changed = true; fenced = false }
}

active proctype gateway() {
#ifdef BREAK_KEEP_UNTIL_ANSWERED
	gatewayHolds = false;
#endif
	requests!BEGIN;
	if
	:: responses?LOCKED -> gatewayHolds = false
	:: responses?REFUSED -> assert(!changed); gatewayHolds = false; done = true
	fi
}

active proctype delegate() {
	requests?BEGIN;
	if
	:: atomic { !fenced -> delegateHolds = true }
#ifdef BREAK_REFUSE_INSTEAD_OF_WAITING
#else
	:: fenced -> responses!REFUSED; goto refused
#endif
	fi;
#ifdef BREAK_ANSWER_BEFORE_WAITING
#else
	responses!LOCKED;
#endif
	assert(!changed);
	!gatewayHolds -> delegateHolds = false; done = true;
#ifdef BREAK_ANSWER_BEFORE_WAITING
	responses!LOCKED;
#endif
refused:
	skip
}

/* No deadlock detector knows that the gateway waits for its delegate. */
active proctype watchdog() {
	timeout -> assert(done && changed)
}
