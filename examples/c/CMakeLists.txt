# cmake -B build -DCMAKE_PREFIX_PATH=PREFIX && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(journal C CXX)

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)

find_package(Ledger 1 REQUIRED)

add_executable(journal_c journal.c)
target_link_libraries(journal_c Ledger::ledger)

add_executable(journal_cpp journal.cpp)
target_link_libraries(journal_cpp Ledger::ledger)
