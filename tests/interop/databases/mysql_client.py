"""Logs in to a MySQL server with TLS, and prints a statement's result or the error's number."""

import sys

import pymysql


def main(host: str, statement: str) -> None:
    try:
        connection = pymysql.connect(host=host, user="app", ssl={"verify_mode": False})
    except pymysql.OperationalError as error:
        print(f"error {error.args[0]}")
        return
    with connection, connection.cursor() as cursor:
        cursor.execute(statement)
        for row in cursor.fetchall():
            print(*row)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2])
