#include "textflag.h"

// func stack() (goroutine uintptr, used int64)
TEXT ·stack(SB), NOSPLIT, $0-16
	MOVD g, R0
	MOVD R0, goroutine+0(FP)
	MOVD 8(R0), R0
	MOVD RSP, R1
	SUB  R1, R0
	MOVD R0, used+8(FP)
	RET
