#include <libpq-fe.h>

#include "steps.h"

static PGconn *conn;

static PGresult *expect(PGresult *result, ExecStatusType status) {
    if (PQresultStatus(result) != status) {
        fprintf(stderr, "got %s, want %s: %s\n", PQresStatus(PQresultStatus(result)), PQresStatus(status),
                PQerrorMessage(conn));
        exit(1);
    }
    return result;
}

static void queue(const char *statement) { assert(PQsendQueryParams(conn, statement, 0, NULL, NULL, NULL, NULL, 0)); }

/* Returns the next result in the pipeline. */
static PGresult *next(ExecStatusType status) {
    PGresult *result = expect(PQgetResult(conn), status);
    assert(status == PGRES_PIPELINE_SYNC || !PQgetResult(conn));
    return result;
}

static int reconnect(void) {
    if (PQstatus(conn) == CONNECTION_BAD) PQreset(conn);
    return PQresultStatus(PQexec(conn, "SELECT 1")) == PGRES_TUPLES_OK;
}

int main(void) {
    conn = PQconnectdb("target_session_attrs=read-write");
    assert(PQstatus(conn) == CONNECTION_OK && PQsslInUse(conn));
    ok("connect");

    expect(PQexec(conn, script("../up.sql")), PGRES_COMMAND_OK);
    ok("migrate");

    assert(PQenterPipelineMode(conn));
    assert(PQsendPrepare(conn, "add", "INSERT INTO books (author_id, title) VALUES (1, $1) RETURNING price", 0, NULL));
    assert(PQsendDescribePrepared(conn, "add") && PQsendFlushRequest(conn) && PQflush(conn) == 0);
    next(PGRES_COMMAND_OK);
    PGresult *description = next(PGRES_COMMAND_OK);
    assert(PQparamtype(description, 0) == 25 && PQftype(description, 0) == 1700 && PQftablecol(description, 0) == 7);
    ok("introspect");

    const char *title = "Stones";
    queue("INSERT INTO authors (name) VALUES ('Ann')");
    for (int i = 0; i < 100; i++) assert(PQsendQueryPrepared(conn, "add", 1, &title, NULL, NULL, 0));
    queue("UPDATE books SET price = id");
    queue("DELETE FROM books WHERE price > 10");
    queue("SELECT sum(price) FROM books");
    assert(PQpipelineSync(conn));
    next(PGRES_COMMAND_OK);
    for (int i = 0; i < 100; i++) next(PGRES_TUPLES_OK);
    assert(strcmp(PQcmdTuples(next(PGRES_COMMAND_OK)), "100") == 0);
    assert(strcmp(PQcmdTuples(next(PGRES_COMMAND_OK)), "90") == 0);
    assert(strcmp(PQgetvalue(next(PGRES_TUPLES_OK), 0, 0), "55.00") == 0);
    next(PGRES_PIPELINE_SYNC);
    ok("crud");

    /* An error rolls back the statements since the last synchronization point, and skips those up to the next. */
    queue("DELETE FROM books");
    queue("INSERT INTO authors (name) VALUES ('Ann')");
    queue("INSERT INTO authors (name) VALUES ('Bo')");
    assert(PQpipelineSync(conn));
    queue("INSERT INTO authors (name) VALUES ('Cy')");
    assert(PQpipelineSync(conn));
    next(PGRES_COMMAND_OK);
    assert(strcmp(PQresultErrorField(next(PGRES_FATAL_ERROR), PG_DIAG_SQLSTATE), "23505") == 0);
    next(PGRES_PIPELINE_ABORTED);
    next(PGRES_PIPELINE_SYNC);
    next(PGRES_COMMAND_OK);
    next(PGRES_PIPELINE_SYNC);
    assert(PQexitPipelineMode(conn));
    ok("transactions");

    survive(reconnect);
    assert(strcmp(PQcmdTuples(expect(PQexec(conn, "DELETE FROM books"), PGRES_COMMAND_OK)), "10") == 0);
    assert(strcmp(PQcmdTuples(expect(PQexec(conn, "DELETE FROM authors"), PGRES_COMMAND_OK)), "2") == 0);
    ok("reconnect");

    expect(PQexec(conn, script("../down.sql")), PGRES_COMMAND_OK);
    ok("revert");
}
