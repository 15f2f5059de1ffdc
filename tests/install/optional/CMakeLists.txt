# A project that can do without quorate.
cmake_minimum_required(VERSION 3.22)
project(optional LANGUAGES CXX)
find_package(quorate QUIET)
if(quorate_FOUND)
  message(STATUS "with quorate")
else()
  message(STATUS "without quorate: ${quorate_NOT_FOUND_MESSAGE}")
endif()
