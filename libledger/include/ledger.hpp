// ledger.hpp is the header for C++.
