import com.zaxxer.hikari.HikariDataSource;
import java.util.Objects;
import java.util.concurrent.Callable;

/** The programs' side of the conversation that the package comment of test/clients/conformance describes. */
class Steps {
    /** Returns a pool whose connections try the nodes in order. */
    static HikariDataSource pool() {
        var pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:postgresql://%s/%s?sslmode=verify-full&sslrootcert=%s".formatted(
            System.getenv("ADDRESSES"), System.getenv("PGDATABASE"), System.getenv("PGSSLROOTCERT")));
        pool.setUsername(System.getenv("PGUSER"));
        pool.setPassword(System.getenv("PGPASSWORD"));
        pool.setMaximumPoolSize(2);
        return pool;
    }

    static void ok(String step) {
        System.out.println("ok " + step);
    }

    static void equal(Object got, Object want) {
        if (!Objects.equals(got, want)) {
            throw new AssertionError("got " + got + ", want " + want);
        }
    }

    /** Returns the exception that an action throws. */
    static Exception thrown(Callable<?> action) {
        try {
            action.call();
        } catch (Exception e) {
            return e;
        }
        throw new AssertionError("nothing was thrown");
    }

    /** Has the node killed, repeats a read until the client has reconnected, and returns its result. */
    static <T> T survive(Callable<T> read) throws Exception {
        System.out.println("kill");
        System.in.read();
        for (long deadline = System.currentTimeMillis() + 60_000; ; Thread.sleep(100)) {
            try {
                return read.call();
            } catch (Exception e) {
                if (System.currentTimeMillis() > deadline) {
                    throw e;
                }
                System.err.println(e);
            }
        }
    }
}
