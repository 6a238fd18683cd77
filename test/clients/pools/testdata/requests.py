# The test puts the guide's definition of "pool" before this program.
import os, sys, threading, time

pause = int(os.environ["PAUSE_MS"]) / 1000


def work():
    while True:
        try:
            with pool.connection() as conn:
                conn.execute("INSERT INTO requests (client) VALUES (%s)", ["psycopg"])
            result = "ok"
        except Exception as error:
            result = repr(error)
        os.write(1, f"{result}\n".encode())
        time.sleep(pause)


for _ in range(int(os.environ["WORKERS"])):
    threading.Thread(target=work, daemon=True).start()
sys.stdin.read()
os._exit(0)
