"""Reads a directory through a private server, which is the program in the variable LEDGERCTL."""

import sys

import ledger_client

client = ledger_client.open(sys.argv[1])
print([record["sym"] for record in client.stream("names").read()])
client.close()
