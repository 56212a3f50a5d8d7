"""A package, so that mypy can tell its run.py from that of bench/queries."""
