"""Keeps writing to the primary that the Sentinels name, and prints each result as JSON.

The arguments are the addresses of the Sentinels.
"""

import json
import sys
import time

from redis import RedisError
from redis.sentinel import Sentinel

SENTINEL_PORT = 26379


def main(addresses: list[str]) -> None:
    sentinels = Sentinel([(address, SENTINEL_PORT) for address in addresses], socket_timeout=2)
    primary = sentinels.master_for("cache", socket_timeout=2, decode_responses=True)
    while True:
        try:
            _count, settings = primary.pipeline().incr("writes").config_get("bind").execute()
            print(json.dumps({"server": settings["bind"]}), flush=True)
        except RedisError as error:
            print(json.dumps({"error": str(error)}), flush=True)
        time.sleep(0.25)


if __name__ == "__main__":
    main(sys.argv[1:])
