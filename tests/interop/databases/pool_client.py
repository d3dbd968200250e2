"""Writes through psycopg's pool until it is ended, and prints the result of each write as JSON.

The arguments are the connection string and the number of writers, each of which has a connection.
"""

import json
import logging
import sys
import threading
import time

import psycopg
from psycopg_pool import ConnectionPool

# Seconds between the writes of one writer, and that a write waits for a connection of the pool.
PAUSE = 0.25
POOL_TIMEOUT = 1.0

INSERT = "INSERT INTO writes DEFAULT VALUES RETURNING host(inet_server_addr())"


def write(pool: ConnectionPool) -> dict[str, str]:
    try:
        with pool.connection() as connection:
            [(server,)] = connection.execute(INSERT).fetchall()
            return {"server": server}
    except psycopg.Error as error:
        return {"error": f"{type(error).__name__}: {error}"}


def keep_writing(pool: ConnectionPool, writer: int) -> None:
    while True:
        result = write(pool)
        line = json.dumps({"writer": writer, "at": time.time() * 1000, **result})
        sys.stdout.write(line + "\n")
        sys.stdout.flush()
        time.sleep(PAUSE)


def main(connection_string: str, writers: int) -> None:
    # The pool's own warnings would break into the lines of the results.
    logging.disable()
    pool = ConnectionPool(
        connection_string,
        min_size=writers,
        timeout=POOL_TIMEOUT,
        kwargs={"autocommit": True},
        open=True,
    )
    pool.wait(60)
    threads = [threading.Thread(target=keep_writing, args=(pool, n)) for n in range(writers)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
