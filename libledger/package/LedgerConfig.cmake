# find_package(Ledger) defines the target Ledger::ledger, for C11, C++17 and later standards.
# The engine is not linked. A program that is shipped needs the file Ledger_ENGINE beside libledger.so.1.
get_filename_component(_ledger_prefix "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
set(Ledger_ENGINE "${_ledger_prefix}/lib/libledger-engine.so.1")

if(NOT TARGET Ledger::ledger)
  add_library(Ledger::ledger SHARED IMPORTED)
  set_target_properties(Ledger::ledger PROPERTIES
    IMPORTED_LOCATION "${_ledger_prefix}/lib/libledger.so.1"
    IMPORTED_SONAME libledger.so.1
    INTERFACE_INCLUDE_DIRECTORIES "${_ledger_prefix}/include")
  if(CMAKE_CXX_COMPILER_LOADED)
    set_property(TARGET Ledger::ledger APPEND PROPERTY INTERFACE_COMPILE_FEATURES cxx_std_17)
  endif()
endif()
unset(_ledger_prefix)
