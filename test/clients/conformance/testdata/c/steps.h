/* The programs' side of the conversation that the package comment of test/clients/conformance describes. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void ok(const char *step) {
    printf("ok %s\n", step);
    fflush(stdout);
}

/* Returns the content of a small file. It is valid until the next call. */
static char *script(const char *path) {
    static char text[4096];
    FILE *file = fopen(path, "r");
    assert(file);
    text[fread(text, 1, sizeof text - 1, file)] = 0;
    fclose(file);
    return text;
}

/* Has the node killed, and calls reconnect until it returns true. */
static void survive(int (*reconnect)(void)) {
    puts("kill");
    fflush(stdout);
    getchar();
    for (int attempt = 0; !reconnect(); attempt++) {
        assert(attempt < 600);
        usleep(100000);
    }
}
