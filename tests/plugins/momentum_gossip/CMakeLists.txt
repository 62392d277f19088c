cmake_minimum_required(VERSION 4.4)
project(momentum_gossip LANGUAGES CXX)
find_package(caps REQUIRED)
caps_add_plugin(momentum_gossip momentum_gossip.cpp)
