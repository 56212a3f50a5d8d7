# cmake -B build -DCMAKE_PREFIX_PATH=PREFIX && cmake --build build
cmake_minimum_required(VERSION 3.16)
project(journal C CXX)

find_package(Ledger 1 REQUIRED)

add_executable(journal_c journal.c)
target_link_libraries(journal_c Ledger::ledger)

add_executable(journal_cpp journal.cpp)
target_link_libraries(journal_cpp Ledger::ledger)
