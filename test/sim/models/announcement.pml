/* This is a model of a schema change that takes a node's answer in place of its stored catalog lease
 * (sql/catalog/announcement.go). It checks that the node does not use the old version of a table once the change has
 * stopped waiting, for that version or later for the same one again.
 *
 * The node has one transaction at a time. It may restart, and its earlier process may then still be running.
 */
#define OLD 1
#define NEW 2

byte stored = OLD, cache[2], uses[2];
byte leaseProcess, leaseEpoch = OLD, leaseUses;
bool started[2], leased[2];
byte answerProcess, answerEpoch, answerUses;
bool settled;

#ifdef BREAK_ANSWERS_NAME_THE_PROCESS
#define answerCounts true
#else
#define answerCounts (answerProcess == leaseProcess)
#endif
#ifdef BREAK_PUBLISH_BEFORE_COLLECTING
#define catchUp(p) using = uses[p]; cache[p] = stored
#else
#define catchUp(p) cache[p] = stored; using = uses[p]
#endif

proctype transactions(byte p) {
end:
	do
	:: d_step { leased[p] && !uses[p] -> uses[p] = cache[p] }
	:: uses[p] = 0
	od
}

proctype manager(byte p) {
	byte using;
end:
	do
	:: started[p] -> catchUp(p); d_step { answerProcess = p; answerEpoch = cache[p]; answerUses = using }
	:: leased[p] -> catchUp(p); d_step { if :: leased[p] -> leaseEpoch = cache[p]; leaseUses = using :: else fi }
	:: started[p] = true
	:: d_step { /* The lease expires, and a process acquires it at the current epoch. */
		started[p] -> leased[1 - p] = false; uses[1 - p] = 0; leased[p] = true;
		cache[p] = stored; leaseProcess = p; leaseEpoch = stored; leaseUses = uses[p]
	}
	od
}

init {
	byte epoch, using;
	atomic {
		cache[0] = OLD; started[0] = true; leased[0] = true;
		run transactions(0); run manager(0); run transactions(1); run manager(1)
	}
	stored = NEW;
end:
	do
	:: d_step { epoch = leaseEpoch; using = leaseUses }
	:: d_step { answerCounts -> epoch = answerEpoch; using = answerUses }
	:: epoch == NEW && using != OLD -> settled = true
	:: settled -> assert(uses[0] != OLD && uses[1] != OLD)
	od
}
