"""Runs unmodified programs as nodes; the other end is runtime/bridge/program_role.hpp."""
