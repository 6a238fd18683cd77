#include <sql.h>
#include <sqlext.h>

#include "steps.h"

#define TEXT(s) (SQLCHAR *)(s), SQL_NTS
#define ANY NULL, 0

static SQLHENV environment;
static SQLHDBC conn;
static SQLHSTMT statement;

/* Returns the SQLSTATE of a handle's last error, and prints its message. */
static char *diagnose(SQLSMALLINT type, SQLHANDLE handle) {
    static SQLCHAR state[6], message[1024];
    SQLGetDiagRec(type, handle, 1, state, NULL, message, sizeof message, NULL);
    fprintf(stderr, "%s: %s\n", state, message);
    return (char *)state;
}

static void check(SQLRETURN status) {
    if (!SQL_SUCCEEDED(status)) {
        diagnose(SQL_HANDLE_STMT, statement);
        exit(1);
    }
}

/* Checks one column of a result against values that are each followed by a semicolon. */
static void expect(SQLRETURN status, int column, const char *want) {
    char got[1024] = "", value[64];
    SQLLEN length;
    check(status);
    while (SQLFetch(statement) == SQL_SUCCESS) {
        check(SQLGetData(statement, column, SQL_C_CHAR, value, sizeof value, &length));
        strcat(strcat(got, value), ";");
    }
    SQLCloseCursor(statement);
    if (strcmp(got, want) != 0) {
        fprintf(stderr, "got %s, want %s\n", got, want);
        exit(1);
    }
}

static void renew_statement(void) {
    SQLFreeHandle(SQL_HANDLE_STMT, statement);
    check(SQLAllocHandle(SQL_HANDLE_STMT, conn, &statement));
}

static int open_connection(void) {
    char options[1024];
    /* The option Port has no room for a list, so the ports are passed on to libpq. */
    snprintf(options, sizeof options,
             "Driver=PostgreSQL Unicode;Server=%s;pqopt={port=%s};Database=%s;UID=%s;PWD=%s;SSLmode=verify-full",
             getenv("PGHOST"), getenv("PGPORT"), getenv("PGDATABASE"), getenv("PGUSER"), getenv("PGPASSWORD"));
    SQLAllocHandle(SQL_HANDLE_DBC, environment, &conn);
    if (!SQL_SUCCEEDED(SQLDriverConnect(conn, NULL, TEXT(options), NULL, 0, NULL, SQL_DRIVER_NOPROMPT))) {
        diagnose(SQL_HANDLE_DBC, conn);
        return 0;
    }
    return SQL_SUCCEEDED(SQLAllocHandle(SQL_HANDLE_STMT, conn, &statement));
}

int main(void) {
    SQLAllocHandle(SQL_HANDLE_ENV, SQL_NULL_HANDLE, &environment);
    SQLSetEnvAttr(environment, SQL_ATTR_ODBC_VERSION, (SQLPOINTER)SQL_OV_ODBC3, 0);
    assert(open_connection());
    ok("connect");

    check(SQLExecDirect(statement, TEXT(script("../up.sql"))));
    renew_statement();
    ok("migrate");

    expect(SQLTables(statement, ANY, TEXT("public"), TEXT("%"), TEXT("TABLE")), 3, "authors;books;");
    expect(SQLColumns(statement, ANY, TEXT("public"), TEXT("authors"), TEXT("%")), 6, "int8;varchar;");
    expect(SQLPrimaryKeys(statement, ANY, TEXT("public"), TEXT("books")), 4, "id;");
    expect(SQLForeignKeys(statement, ANY, ANY, ANY, ANY, TEXT("public"), TEXT("books")), 8, "author_id;");
    expect(SQLStatistics(statement, ANY, TEXT("public"), TEXT("authors"), SQL_INDEX_UNIQUE, SQL_QUICK), 9, "id;name;");
    expect(SQLSpecialColumns(statement, SQL_ROWVER, ANY, TEXT("public"), TEXT("books"), 0, SQL_NULLABLE), 2, "xmin;");
    ok("introspect");

    double price;
    check(SQLExecDirect(statement, TEXT("INSERT INTO authors (name) VALUES ('Ann')")));
    check(SQLPrepare(statement, TEXT("INSERT INTO books (author_id, title, price) VALUES (1, {fn ucase('a')}, ?)")));
    check(SQLBindParameter(statement, 1, SQL_PARAM_INPUT, SQL_C_DOUBLE, SQL_NUMERIC, 8, 2, &price, 0, NULL));
    for (price = 1.5; price < 4; price++) check(SQLExecute(statement));
    renew_statement();
    check(SQLExecDirect(statement, TEXT("DELETE FROM books WHERE price > 3")));
    renew_statement();

    /* The driver identifies the rows of an updatable cursor by ctid. */
    check(SQLSetStmtAttr(statement, SQL_ATTR_CONCURRENCY, (SQLPOINTER)SQL_CONCUR_ROWVER, 0));
    check(SQLSetStmtAttr(statement, SQL_ATTR_CURSOR_TYPE, (SQLPOINTER)SQL_CURSOR_KEYSET_DRIVEN, 0));
    check(SQLExecDirect(statement, TEXT("SELECT price FROM books ORDER BY id")));
    SQLLEN length;
    check(SQLBindCol(statement, 1, SQL_C_DOUBLE, &price, 0, &length));
    check(SQLFetch(statement));
    price = 9;
    check(SQLSetPos(statement, 1, SQL_UPDATE, SQL_LOCK_NO_CHANGE));
    renew_statement();
    expect(SQLExecDirect(statement, TEXT("SELECT title || price FROM books ORDER BY id")), 1, "A9.00;A2.50;");
    ok("crud");

    /* The driver sets a savepoint before each statement, so the transaction survives the error. */
    check(SQLSetConnectAttr(conn, SQL_ATTR_AUTOCOMMIT, (SQLPOINTER)SQL_AUTOCOMMIT_OFF, 0));
    check(SQLExecDirect(statement, TEXT("INSERT INTO authors (name) VALUES ('Cy')")));
    assert(SQLExecDirect(statement, TEXT("INSERT INTO authors (name) VALUES ('Ann')")) == SQL_ERROR);
    assert(strcmp(diagnose(SQL_HANDLE_STMT, statement), "23505") == 0);
    check(SQLEndTran(SQL_HANDLE_DBC, conn, SQL_COMMIT));
    ok("transactions");

    survive(open_connection);
    expect(SQLExecDirect(statement, TEXT("DELETE FROM authors WHERE id > 1 RETURNING name")), 1, "Cy;");
    ok("reconnect");

    check(SQLExecDirect(statement, TEXT(script("../down.sql"))));
    ok("revert");
}
