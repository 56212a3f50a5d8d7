"""Consumes the orders at a location until it is killed."""

import os
import sys

import ledger_client

with ledger_client.connect(sys.argv[1], token=os.environ["LEDGER_TOKEN"]) as client:
    consumer = client.stream("orders").consumer("python")
    for orders in consumer.tail().batches():
        consumer.commit(orders[-1]["seq"] + 1)
