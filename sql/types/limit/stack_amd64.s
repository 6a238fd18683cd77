#include "textflag.h"

// func stack() (goroutine uintptr, used int64)
TEXT ·stack(SB), NOSPLIT, $0-16
	MOVQ (TLS), AX
	MOVQ AX, goroutine+0(FP)
	MOVQ 8(AX), AX
	SUBQ SP, AX
	MOVQ AX, used+8(FP)
	RET
